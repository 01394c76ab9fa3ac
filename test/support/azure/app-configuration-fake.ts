/**
 * Our own fake of the key-values of Azure App Configuration. It is written from the REST reference of Microsoft and from the requests of
 * `@azure/app-configuration` 1.13. Nothing here was compared with a real store. The sources of its rules:
 *
 * - paths, headers, fields and pages of 100: types and requests of `@azure/app-configuration`, "Key-values" in the REST reference
 * - filters with `*`, `,` and `\`: "Key-values", "Supported filters"
 * - equal content keeps its etag, 409 for a locked key: "Key-values", "Lock" and the source of the service's emulator
 * - 10 KiB for key, label, value and tags: "FAQ", "Are there any size limitations on keys and values?"
 * - the filter `\0` for no label, `/revisions` and `Accept-Datetime`: types of `@azure/app-configuration`; 7 days of history: "FAQ"
 * - a value can be null: Azure/AppConfiguration-JavaScriptProvider#9
 * - `description` exists from version 2026-04-01: Azure/azure-sdk-for-java#49351
 * - a page token is in base64: the example of a link in the source of `@azure/app-configuration`
 */
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';

import type { FakeRequest, FakeResponse } from './fake-http.ts';

interface Setting {
  readonly key: string;
  readonly label: string;
  readonly value: string | null;
  readonly description?: string | undefined;
  readonly content_type: string | null;
  readonly tags: Readonly<Record<string, string>>;
  readonly etag: string;
  last_modified: string;
  locked: boolean;
}

/** Versions that the emulator of Microsoft knows. It lacks those of 2025 and later. */
const apiVersions = ['1.0', '2023-10-01', '2023-11-01', '2024-09-01'];
const descriptionVersion = '2026-04-01';
const historyMs = 7 * 86_400_000;
const pageMax = 100;
const settingBytesMax = 10_240;

/** The key-values of one store. */
export class AppConfigurationFake {
  readonly #settings = new Map<string, Setting>();
  /** Oldest first. */
  readonly #revisions: Setting[] = [];
  /** False for a store that knows only the versions of the emulator. */
  hasDescriptions = true;
  readonly #changes = new EventEmitter();
  /** The keys in the order in which they were written or deleted. */
  readonly writes: string[] = [];

  /** The values of one label by their keys. */
  values(label: string): Record<string, string> {
    const found = [...this.#settings.values()].filter((setting) => setting.label === label);
    return Object.fromEntries(found.map(({ key, value }) => [key, value ?? '']));
  }

  setting(label: string, key: string): Readonly<Setting> | null {
    return this.#settings.get(nameOf(label, key)) ?? null;
  }

  /** Changes a value as another program does. It sends the tags back. */
  put(
    label: string,
    key: string,
    value: string | null,
    more: Partial<Pick<Setting, 'content_type' | 'tags' | 'description'>> = {},
  ): void {
    const before = this.#settings.get(nameOf(label, key));
    this.#store({ content_type: null, tags: {}, ...before, key, label, value, ...more });
  }

  /** Makes all revisions older. */
  age(ms: number): void {
    for (const each of this.#revisions) each.last_modified = new Date(Date.parse(each.last_modified) - ms).toISOString();
  }

  /** Deletes a key-value as another program does. */
  remove(label: string, key: string): void {
    this.#settings.delete(nameOf(label, key));
  }

  lock(label: string, key: string, isLocked = true): void {
    this.#settings.get(nameOf(label, key))!.locked = isLocked;
  }

  /** Waits until a key has the given value. Null: until it is deleted. */
  async written(label: string, key: string, value: string | null): Promise<void> {
    while ((this.values(label)[key] ?? null) !== value) await once(this.#changes, 'change');
  }

  handle(request: FakeRequest): FakeResponse {
    const version = request.query.get('api-version') ?? '';
    if (version === descriptionVersion && this.hasDescriptions) return this.#handle(request);
    if (!apiVersions.includes(version))
      return { status: 400, body: { type: 'https://azconfig.io/errors/invalid-argument', name: 'api-version', status: 400 } };
    const { body = '', ...response } = this.#handle(request);
    return { ...response, body: JSON.parse(JSON.stringify(body, (name, value) => (name === 'description' ? undefined : value))) };
  }

  #handle(request: FakeRequest): FakeResponse {
    const key = decodeURIComponent(request.path.slice('/kv/'.length));
    if (request.method === 'GET' && request.path === '/kv') return this.#list(request, [...this.#settings.values()]);
    if (request.method === 'GET' && request.path === '/revisions') {
      return this.#list(
        request,
        this.#revisions.filter((each) => Date.now() - Date.parse(each.last_modified) <= historyMs).toReversed(),
      );
    }
    const label = request.query.get('label') ?? '';
    const at = request.header('accept-datetime');
    const found = at === '' ? this.setting(label, key) : this.#earlier(label, key, Date.parse(at));
    const isExpected = (name: string) =>
      [found === null ? '' : `"${found.etag}"`, found === null ? '' : '*'].includes(request.header(name));
    if (request.method === 'GET') return found === null ? { status: 404, body: '' } : responseOf(found);
    if (request.header('if-match') !== '' && !isExpected('if-match')) return { status: 412, body: '' };
    if (request.header('if-none-match') !== '' && isExpected('if-none-match')) return { status: 412, body: '' };
    if (found?.locked === true) return problem(409, 'key-locked', `the value ${found.value} is locked`);
    if (request.method === 'DELETE') {
      if (found === null) return { status: 204, body: '' };
      this.#settings.delete(nameOf(label, key));
      this.writes.push(key);
      this.#changes.emit('change');
      return responseOf(found);
    }
    if (request.method !== 'PUT') return problem(405, 'method-not-allowed', '');
    const { value = null, content_type = null, tags = {}, description } = JSON.parse(request.body) as Partial<Setting>;
    if (key === '.' || key === '..' || key.includes('%')) return problem(400, 'invalid-argument', '');
    const bytes = Buffer.byteLength(JSON.stringify([key, label, value, tags]));
    if (bytes > settingBytesMax) return problem(413, 'too-large', '');
    if (
      found !== null &&
      JSON.stringify([found.value, found.content_type, found.tags, found.description]) ===
        JSON.stringify([value, content_type, tags, description])
    ) {
      return responseOf(found);
    }
    return responseOf(this.#store({ key, label, value, content_type, tags, description }));
  }

  /** This is not exact, because it ignores deletions. */
  #earlier(label: string, key: string, atMs: number): Setting | null {
    return (
      this.#revisions.findLast((each) => each.label === label && each.key === key && Date.parse(each.last_modified) <= atMs) ??
      null
    );
  }

  #store(parts: Pick<Setting, 'key' | 'label' | 'value' | 'content_type' | 'tags' | 'description'>): Setting {
    const setting = { ...parts, etag: randomUUID(), last_modified: new Date().toISOString(), locked: false };
    this.#settings.set(nameOf(parts.label, parts.key), setting);
    this.#revisions.push(setting);
    this.writes.push(parts.key);
    this.#changes.emit('change');
    return setting;
  }

  #list({ query, path }: FakeRequest, settings: readonly Setting[]): FakeResponse {
    const [key, label] = [query.get('key') ?? '*', query.get('label') ?? '*'];
    const found = settings
      .filter((setting) => matches(key, setting.key) && matches(label, setting.label || '\0'))
      .toSorted((a, b) => (nameOf(a.key, a.label) < nameOf(b.key, b.label) ? -1 : 1));
    const token = query.get('after') ?? tokenOf(0);
    const from = Number(Buffer.from(token, 'base64').subarray(3).toString());
    if (token !== tokenOf(from)) return problem(400, 'invalid-argument', 'the token is not valid');
    const rest = new URLSearchParams({ 'api-version': query.get('api-version')!, key, label, after: tokenOf(from + pageMax) });
    const next = from + pageMax < found.length ? { '@nextLink': `${path}?${rest}` } : {};
    return { status: 200, body: { items: found.slice(from, from + pageMax), ...next } };
  }
}

/** Each token contains a +, which a client must not send unescaped. */
function tokenOf(position: number): string {
  return btoa(`>>>${position}`);
}

function nameOf(label: string, key: string): string {
  return `${label}\0${key}`;
}

function responseOf(setting: Setting): FakeResponse {
  return { status: 200, headers: { etag: `"${setting.etag}"` }, body: setting };
}

function problem(status: number, name: string, detail: string): FakeResponse {
  return { status, body: { type: `https://azconfig.io/errors/${name}`, title: name, detail, status } };
}

/** A filter is a text, or a prefix with `*` at its end. `\` escapes special characters. */
function matches(filter: string, text: string): boolean {
  const isPrefix = /(^|[^\\])\*$/.test(filter);
  const plain = (isPrefix ? filter.slice(0, -1) : filter).replaceAll(/\\(.)/g, '$1');
  return isPrefix ? text.startsWith(plain) : text === plain;
}
