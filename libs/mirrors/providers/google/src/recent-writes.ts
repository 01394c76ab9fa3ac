import { LRUCache } from 'lru-cache';

/** Maximum number of secrets whose latest write is remembered. */
const secretsMax = 10_000;
/** Maximum number of earlier etags for each secret. */
const etagsMax = 20;

/** The latest write of a secret in this process. */
export interface RecentWrite<Metadata> {
  /** The metadata after the write. Null: the secret was deleted. */
  readonly metadata: Metadata | null;
  /** The number of the newest version; 0 if there is none. */
  readonly version: number;
  /** The mirror destroyed its versions up to this number; 0 if it destroyed none. */
  readonly destroyedVersion: number;
}

/**
 * The latest writes of this process. Google can return metadata and the version `latest` from before a write for some minutes
 * (cloud.google.com/secret-manager/docs/reference/consistency). A mirror would take its own write for a change by another program.
 */
export class RecentWrites<Metadata extends { readonly etag?: string | null }> {
  readonly #writes = new LRUCache<string, RecentWrite<Metadata> & { readonly replaced: readonly string[] }>({
    maxSize: secretsMax,
    sizeCalculation: () => 1,
  });

  get(key: string): RecentWrite<Metadata> | null {
    return this.#writes.peek(key) ?? null;
  }

  /** The metadata of all secrets that exist after their latest write. */
  *existing(): Generator<readonly [key: string, metadata: Metadata]> {
    for (const [key, { metadata }] of [...this.#writes].toReversed()) if (metadata !== null) yield [key, metadata];
  }

  /** Records a write that replaced the metadata with an etag. Empty: there were none. */
  set(key: string, replacedEtag: string, write: RecentWrite<Metadata>): void {
    const earlier = this.#writes.peek(key)?.replaced ?? [];
    const replaced = replacedEtag === '' ? earlier : [...earlier, replacedEtag].slice(-etagsMax);
    this.#writes.set(key, { ...write, replaced });
  }

  /** The metadata of a response, or those after the latest write if the response is older. Null: the secret is deleted. */
  current(key: string, response: Metadata): Metadata | null {
    const write = this.#writes.peek(key);
    return write?.replaced.includes(response.etag ?? '') === true ? write.metadata : response;
  }
}
