/**
 * Our own fake of the key-values of Azure App Configuration. It is written from the REST reference of Microsoft and from the requests of
 * `@azure/app-configuration` 1.13. Nothing here was compared with a real store. The sources of its rules:
 *
 * - paths, headers, fields and pages of 100: types and requests of `@azure/app-configuration`, "Key-values" in the REST reference
 * - filters with `*`, `,` and `\`: "Key-values", "Supported filters"
 * - equal content keeps its etag, 409 for a locked key: "Key-values", "Lock" and the source of the service's emulator
 * - 10 KiB for key, label, value and tags: "FAQ", "Are there any size limitations on keys and values?"
 */
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';

import type { FakeRequest, FakeResponse } from './fake-http.ts';

interface Setting {
  readonly key: string;
  readonly label: string;
  readonly value: string;
  readonly content_type: string | null;
  readonly tags: Readonly<Record<string, string>>;
  readonly etag: string;
  readonly last_modified: string;
  locked: boolean;
}

/** Versions that the emulator of Microsoft knows. It lacks those of 2025 and later. */
const apiVersions = ['1.0', '2023-10-01', '2023-11-01', '2024-09-01'];
const pageMax = 100;
const settingBytesMax = 10_240;

/** The key-values of one store. */
export class AppConfigurationFake {
  readonly #settings = new Map<string, Setting>();
  readonly #changes = new EventEmitter();
  /** The keys in the order in which they were written or deleted. */
  readonly writes: string[] = [];

  /** The values of one label by their keys. */
  values(label: string): Record<string, string> {
    const found = [...this.#settings.values()].filter((setting) => setting.label === label);
    return Object.fromEntries(found.map(({ key, value }) => [key, value]));
  }

  setting(label: string, key: string): Readonly<Setting> | null {
    return this.#settings.get(nameOf(label, key)) ?? null;
  }

  /** Changes a value as another program does. It sends the tags back. */
  put(label: string, key: string, value: string): void {
    const before = this.#settings.get(nameOf(label, key));
    this.#store({ key, label, value, content_type: before?.content_type ?? null, tags: before?.tags ?? {} });
  }

  /** Deletes a key-value as another program does. */
  remove(label: string, key: string): void {
    this.#settings.delete(nameOf(label, key));
  }

  lock(label: string, key: string): void {
    this.#settings.get(nameOf(label, key))!.locked = true;
  }

  /** Waits until a key has the given value. Null: until it is deleted. */
  async written(label: string, key: string, value: string | null): Promise<void> {
    while ((this.values(label)[key] ?? null) !== value) await once(this.#changes, 'change');
  }

  handle(request: FakeRequest): FakeResponse {
    if (!apiVersions.includes(request.query.get('api-version') ?? ''))
      return { status: 400, body: { type: 'https://azconfig.io/errors/invalid-argument', name: 'api-version', status: 400 } };
    const key = decodeURIComponent(request.path.slice('/kv/'.length));
    if (request.method === 'GET' && request.path === '/kv') return this.#list(request);
    const label = request.query.get('label') ?? '';
    const found = this.#settings.get(nameOf(label, key)) ?? null;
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
    const { value = '', content_type = null, tags = {} } = JSON.parse(request.body) as Partial<Setting>;
    if (key === '.' || key === '..' || key.includes('%')) return problem(400, 'invalid-argument', '');
    const bytes = Buffer.byteLength(JSON.stringify([key, label, value, tags]));
    if (bytes > settingBytesMax) return problem(413, 'too-large', '');
    if (
      found !== null &&
      JSON.stringify([found.value, found.content_type, found.tags]) === JSON.stringify([value, content_type, tags])
    ) {
      return responseOf(found);
    }
    return responseOf(this.#store({ key, label, value, content_type, tags }));
  }

  #store(parts: Pick<Setting, 'key' | 'label' | 'value' | 'content_type' | 'tags'>): Setting {
    const setting = { ...parts, etag: randomUUID(), last_modified: new Date().toISOString(), locked: false };
    this.#settings.set(nameOf(parts.label, parts.key), setting);
    this.writes.push(parts.key);
    this.#changes.emit('change');
    return setting;
  }

  #list({ query }: FakeRequest): FakeResponse {
    const [key, label] = [query.get('key') ?? '*', query.get('label') ?? '*'];
    const found = [...this.#settings.values()]
      .filter((setting) => matches(key, setting.key) && matches(label, setting.label))
      .toSorted((a, b) => (nameOf(a.key, a.label) < nameOf(b.key, b.label) ? -1 : 1));
    const from = Number(query.get('after') ?? 0);
    const rest = new URLSearchParams({ 'api-version': query.get('api-version')!, key, label, after: String(from + pageMax) });
    const next = from + pageMax < found.length ? { '@nextLink': `/kv?${rest}` } : {};
    return { status: 200, body: { items: found.slice(from, from + pageMax), ...next } };
  }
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
