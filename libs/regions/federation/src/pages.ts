import { createHash } from 'node:crypto';

import { linksOf, list, PolicySet } from '@env-cli/environments';
import { type EnvironmentReader, partsOf, type ReadTables, toRevision } from '@env-cli/keyspace';
import {
  allNames,
  type Federation,
  isHead,
  isInRange,
  isSlot,
  type KnownPlacement,
  type NameRange,
  originOf,
  type Scope,
  selects,
} from '@env-cli/regions';

import type { LocalRegion } from './local-region.ts';
import type { RegionKeys } from './ports.ts';
import { RegionError } from './region-error.ts';

/** One read takes a few milliseconds of the API thread, with the decryption of its values. */
export const pageLimits = { rowsMax: 768, bytesMax: 256 * 1024, scanMax: 4_000 } as const;

export interface Page {
  readonly environments: readonly EnvironmentReader[];
  /** The page covers the range up to this name. Null if it covers all of it. */
  readonly next: string | null;
}

/** The first environments of a range, at a revision of this region or at the newest one. */
export function readPage(tables: ReadTables, scope: Scope, range: NameRange, revision: number | null): Page {
  const { namespace, prefix, slot } = scope;
  if (isHead(scope)) return { environments: [], next: null };
  const page = list(tables, {
    namespace,
    ranges: [{ names: prefix, isPrefix: true }],
    accepts: slot && ((name) => selects(scope, name)),
    labels: [],
    after: range.after,
    revision: revision === null ? null : toRevision(revision),
    ...pageLimits,
  });
  if (page.kind === 'refused')
    throw new RegionError('unavailable', `the revision ${revision} cannot be read: ${page.refusal.code}`);
  const isLast = page.next === null || (range.upTo !== null && page.next >= range.upTo);
  return { environments: page.environments.filter(({ name }) => isInRange(range, name)), next: isLast ? null : page.next };
}

/** All pages of a range, each from its own read. */
export async function* pagesOf(
  local: LocalRegion,
  scope: Scope,
  range: NameRange,
  revision: number | null = null,
): AsyncGenerator<Page> {
  for (let after: string | null = range.after; after !== null;) {
    const rest: NameRange = { after, upTo: range.upTo };
    const page = await local.ports.member.read('any', (tables) => readPage(tables, scope, rest, revision));
    yield page;
    after = page.next;
  }
}

export async function hasEnvironments(local: LocalRegion, scope: Scope): Promise<boolean> {
  for await (const { environments } of pagesOf(local, scope, allNames)) if (environments.length > 0) return true;
  return false;
}

/** Whether own environments or policies keep this region from following a placement. */
export async function hasOwnNames(local: LocalRegion, scope: Scope): Promise<boolean> {
  const hasPolicies =
    !isSlot(scope) && (await local.read('any', (_, tables) => new PolicySet(tables).overlapping(scope).length > 0));
  return hasPolicies || hasEnvironments(local, scope);
}

/** A digest of names and marks. Marks find missing changes but not wrong content, so it includes the content of one environment. */
export class RangeDigest {
  readonly #hash = createHash('sha256');
  readonly #keys: RegionKeys;
  readonly #sample: string;

  constructor(keys: RegionKeys, sample: string) {
    this.#keys = keys;
    this.#sample = sample;
  }

  add(federation: Federation, placement: KnownPlacement, { environments }: Page): this {
    let marks = '';
    for (const environment of environments) {
      const { region, revision } = originOf(federation, placement, environment);
      marks += `${environment.name} ${region} ${revision} ${environment.name === this.#sample ? this.#contentOf(environment) : ''}\n`;
    }
    this.#hash.update(marks);
    return this;
  }

  end(): string {
    return this.#hash.digest('hex');
  }

  #contentOf(environment: EnvironmentReader): string {
    const hash = createHash('sha256').update(environment.labelBytes).update(environment.description);
    // Stored copies can lack this mark.
    hash.update(JSON.stringify(linksOf(environment.properties.with('frozen', null)) ?? null));
    for (const cursor = environment.variables(); cursor.next();) {
      for (const part of partsOf(cursor.variable())) {
        const { name, secret, type, comment, details } = part;
        const { origin, expireMs, template } = details ?? {};
        const value = this.#keys.open(
          { namespace: environment.namespace, environment: origin || environment.name, variable: name },
          part,
        );
        hash.update(JSON.stringify([name, secret, type, value.length, origin, expireMs, template?.secret, template?.references]));
        hash.update(value).update(comment);
      }
    }
    return hash.digest('hex');
  }
}
