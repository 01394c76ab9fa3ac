import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { repairByReplacement } from '@env-cli/store-lmdb';
import { assert, equalBytes, hexOf } from '@env-cli/support';

import { MemberRefused } from '../member-refused.ts';

/**
 * A file in a new data directory that allows the bootstrap of the cluster whose id it contains. Unlike an option, it is lost together
 * with the directory.
 */
const permitFile = 'new-cluster';

/**
 * The cluster in `server.cluster_id`. With this option, a member never bootstraps another cluster. Without it, members that have
 * lost all data directories bootstrap a new, empty cluster under the same addresses and report ready.
 *
 * etcd's `initial-cluster-token` does not prevent that: the same token and members give the same cluster id again. Its
 * `initial-cluster-state=existing` does, but it does not name the cluster.
 */
export class KnownCluster {
  readonly #clusterId: Uint8Array;

  constructor(clusterId: Uint8Array) {
    this.#clusterId = clusterId;
  }

  /** The id as hexadecimal digits. */
  get name(): string {
    return hexOf(this.#clusterId);
  }

  /** Throws if `found` is the id of another cluster. `where` names the data directory, backup or member with that id. */
  expect(found: Uint8Array, where: string): void {
    if (equalBytes(found, this.#clusterId)) return;
    const next = "Correct server.cluster_id ('env-cli cluster status' prints the id), or use members and data of that cluster.";
    throw new MemberRefused(
      'other-cluster',
      `${where} belongs to cluster ${hexOf(found)}, and server.cluster_id names ${this.name}. ${next}`,
    );
  }

  /** Whether the data directory was prepared for the first start of this cluster. */
  permitsBootstrap(path: string): boolean {
    const permit = join(path, permitFile);
    return existsSync(permit) && readFileSync(permit, 'utf8').trim() === this.name;
  }

  /** Call it once the first entry is durable. */
  endBootstrap(path: string): void {
    rmSync(join(path, permitFile), { force: true });
  }

  /** Throws because the data directory is empty although the member belongs to a cluster. */
  refuseEmptyDirectory(path: string): never {
    const what = `it is empty, and server.cluster_id says that this member belongs to cluster ${this.name}`;
    const next =
      `The disk is lost, or --data-dir names a different directory than before. In that case, correct --data-dir. If other members still run: ${repairByReplacement} ` +
      'If the data directories of all members are lost, restore a backup (docs/guide/backup.md). Remove server.cluster_id only to bootstrap a new, empty cluster.';
    throw new MemberRefused('directory-wiped', `${path}: ${what}. ${next}`);
  }

  /** The id for the first entry. Throws unless the data directory permits the bootstrap. */
  idForBootstrap(path: string): Uint8Array {
    if (this.permitsBootstrap(path)) return this.#clusterId;
    const what = `no cluster was bootstrapped with it yet, and server.cluster_id says that this member belongs to cluster ${this.name}`;
    const next =
      'Start it with the data directory of that cluster. Remove server.cluster_id only to bootstrap a new, empty cluster.';
    throw new MemberRefused('not-bootstrapped', `${path}: ${what}. ${next}`);
  }
}

/** Parses `server.cluster_id`. Returns null if it is empty. */
export function knownClusterOf(text: string): KnownCluster | null {
  if (text === '') return null;
  const clusterId = new Uint8Array(Buffer.from(text, 'hex'));
  assert(clusterId.length * 2 === text.length, 'the option holds whole bytes in hexadecimal digits');
  return new KnownCluster(clusterId);
}
