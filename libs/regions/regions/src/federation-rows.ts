import { metaKeys, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { decodeUtf8, equalBytes, MalformedBytes } from '@env-cli/support';

import type { Federation } from './federation.ts';
import type { Holding } from './holding.ts';
import { type KeyOrder, storedJson } from './stored-json.ts';

// Both rows of `meta` are JSON. `regions` is `[format, federation without holdings]`, and changes only with the version. `feeds` is
// `[version, holdings]`, and changes with each batch of a feed.
const format = 1;

export function writeFederation(
  transaction: StateTransaction,
  after: Federation,
  before: Federation | null,
  order: KeyOrder,
): void {
  const { holdings, ...directory } = after;
  if (after.version !== before?.version) transaction.putMeta('regions', storedJson([format, directory], order));
  transaction.putMeta('feeds', storedJson([after.version, [...holdings]], order));
}

/** Reads the federation from successive states of one cluster, and decodes only the rows that have changed. */
export class FederationReader {
  #last: { readonly feeds: Uint8Array; readonly federation: Federation } | null = null;

  /** Null if the cluster belongs to no federation. */
  read(tables: Pick<ReadTables, 'get'>): Federation | null {
    const feeds = tables.get('meta', metaKeys.feeds);
    if (feeds === undefined) return null;
    if (this.#last !== null && equalBytes(this.#last.feeds, feeds)) return this.#last.federation;
    const [version, holdings] = JSON.parse(decodeUtf8(feeds)) as [number, [number, Holding][]];
    const directory = this.#last?.federation.version === version ? this.#last.federation : readDirectory(tables);
    this.#last = { feeds, federation: { ...directory, holdings: new Map(holdings) } };
    return this.#last.federation;
  }
}

function readDirectory(tables: Pick<ReadTables, 'get'>): Omit<Federation, 'holdings'> {
  const [found, directory] = JSON.parse(decodeUtf8(tables.get('meta', metaKeys.regions)!)) as [
    number,
    Omit<Federation, 'holdings'>,
  ];
  if (found !== format) throw new MalformedBytes('an unknown format of the row regions in meta');
  return directory;
}
