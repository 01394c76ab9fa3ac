import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';

import { featureLevelMax } from '@env-cli/environments';
import { FetchFailed, fetchSnapshot, noSecurity, exchangeHello } from '@env-cli/peers-grpc';
import type { Index } from '@env-cli/raft';
import type { HelloRefusal, DiskClaims } from '@env-cli/replica';
import { type BootstrappedIdentity, newSpoolPath, SpoolReceiver } from '@env-cli/store-lmdb';
import { MalformedBytes } from '@env-cli/support';

import type { TlsPaths } from '../../base/tls/tls-files.ts';
import { TlsIdentity } from '../../base/tls/tls-identity.ts';
import { BootstrapFiles, readStoredFirstEntry } from '../../member/bootstrap/first-entry.ts';
import { helloProblemOf } from '../../member/bootstrap/hello-only-admission.ts';
import { PeerRegistry } from '../../member/peers/peer-registry.ts';
import {
  checkFetchedState,
  type FetchedState,
  type MemberAddress,
  UnusableState,
  type StateRequirements,
} from './fetched-state.ts';
import { RepairRefused } from './repair-refused.ts';

/** Refusals of a member that has newer information about this one. They are final, no matter what other members respond. */
const finalRefusals: ReadonlySet<string> = new Set([
  'other-disk',
  'older-disk',
  'removed-member',
  'other-certificate',
  'same-member',
]);

/**
 * Timeout of a hello in milliseconds. All members are contacted at the same time, so this is the total delay for unreachable
 * members.
 */
const helloTimeoutMs = 5_000;

const addressedName = ({ memberId, address }: MemberAddress): string => `member ${memberId} at ${address}`;

export interface RepairPeersOptions {
  /** The data directory of the repaired member. */
  readonly dataDir: string;
  readonly identity: BootstrappedIdentity;
  /** The disk claims in its log: see `Hello.found`. */
  readonly found: DiskClaims;
  /** The configured addresses of other members. For all others, the addresses in the first entry are used. */
  readonly members: readonly MemberAddress[];
  readonly apiAddress: string;
  /** Null: connections between members are neither encrypted nor authenticated. */
  readonly tls: TlsPaths | null;
  /** Called with sentences for operators. */
  readonly report: (text: string) => void;
  readonly progress: (receivedBytes: number, sizeBytes: number, from: number) => void;
}

/** The checked state of another member, in a temporary file. */
export interface Fetched {
  readonly from: number;
  readonly path: string;
  readonly state: FetchedState;
}

/** The connections of a stopped member to the other members during a repair. */
export class RepairPeers {
  readonly #options: RepairPeersOptions;
  readonly #epoch: number;
  readonly #members: readonly MemberAddress[];
  /** Members and addresses that were contacted. */
  readonly #contacted = new Set<string>();
  readonly #peerRegistry: PeerRegistry;
  readonly #security: TlsIdentity | null;

  /** Throws {@link RepairRefused} if there are no other members, and `MemberRefused` if the first entry cannot be read. */
  constructor(options: RepairPeersOptions) {
    const { dataDir, identity, apiAddress, tls, report } = options;
    const { memberId } = identity;
    this.#options = options;
    const firstEntry = new BootstrapFiles(dataDir).firstEntry!;
    const { epoch, members } = readStoredFirstEntry(dataDir, firstEntry);
    this.#epoch = epoch;
    this.#members = [...new Map([...members, ...options.members].map((member) => [member.memberId, member.address]))]
      .map(([otherId, address]) => ({ memberId: otherId, address }))
      .filter((other) => other.memberId !== memberId);
    if (this.#members.length === 0) {
      const next = 'To restore a backup, see docs/guide/backup.md. If there are other members, name them with --members';
      throw new RepairRefused(
        `${dataDir}: member ${memberId} is the only member of its cluster, so no other member has its state. ${next}`,
      );
    }
    const startNonce = randomInt(0x1_0000_0000);
    this.#peerRegistry = new PeerRegistry({ ...identity, epoch, apiAddress, featureLevelMax, startNonce, firstEntry });
    // The member list in the state of this member cannot be trusted.
    this.#peerRegistry.startWithoutState([]);
    this.#security = tls === null ? null : new TlsIdentity(tls, { memberId, log: (_level, message) => report(message) });
  }

  stop(): void {
    this.#security?.stop();
  }

  /**
   * Fetches the state of another member with an index of at least `indexMin`.
   *
   * All known members are contacted first, and then all members in the fetched state. Any of them may be the only one that knows
   * newer claims of this disk (docs/decisions/0012-outdated-disks.md).
   *
   * `repairedIndex`: see `alarmRequiringStop`. Throws {@link RepairRefused}.
   */
  async fetch(indexMin: number, repairedIndex: number): Promise<Fetched> {
    await this.#sayHello(this.#members);
    const fetched = await this.#fetchFromAny(indexMin, repairedIndex);
    try {
      await this.#sayHello(fetched.state.members);
      return fetched;
    } catch (error) {
      rmSync(fetched.path, { force: true });
      throw error;
    }
  }

  /**
   * Sends a hello to all members that were not contacted yet. Throws {@link RepairRefused} if one of them refuses this member for
   * good.
   */
  async #sayHello(members: readonly MemberAddress[]): Promise<void> {
    const others = members.filter((other) => {
      return other.memberId !== this.#options.identity.memberId && !this.#contacted.has(addressedName(other));
    });
    const refusals = await Promise.all(others.map((other) => this.#refusalOf(other)));
    for (const [at, other] of others.entries()) {
      this.#contacted.add(addressedName(other));
      const refusal = refusals[at]!;
      if (refusal === null) continue;
      if (typeof refusal !== 'string') this.#throwIfFinal(other.memberId, refusal);
      const reason = typeof refusal === 'string' ? refusal : refusal.message.replace(/\.$/, '');
      this.#options.report(`${addressedName(other)} could not confirm that this disk is up to date: ${reason}.`);
    }
  }

  /** Returns the refusal of a member; null if there is none. Returns a phrase for operators if the member cannot be contacted. */
  async #refusalOf({ memberId, address }: MemberAddress): Promise<HelloRefusal | string | null> {
    const hello = this.#peerRegistry.hello(memberId, this.#options.found);
    const credentials = (this.#security ?? noSecurity).dial(memberId);
    try {
      const reply = await exchangeHello({ address, hello, credentials, withinMs: helloTimeoutMs });
      return 'refusal' in reply ? reply.refusal : null;
    } catch (error) {
      if (error instanceof MalformedBytes) return `its response cannot be read (${error.message})`;
      return `it does not respond${helloProblemOf(error)}`;
    }
  }

  #throwIfFinal(from: number, { code, message }: HelloRefusal): void {
    if (finalRefusals.has(code))
      throw new RepairRefused(`${this.#options.dataDir}: member ${from} refuses this one: ${message.replace(/\.$/, '')}`);
  }

  /** Fetches the state from one member after the other, until one is usable. */
  async #fetchFromAny(indexMin: number, repairedIndex: number): Promise<Fetched> {
    const { dataDir, identity, report } = this.#options;
    const { clusterId, memberId, diskId } = identity;
    const reasons: string[] = [];
    for (const other of this.#members) {
      const wanted = { clusterId, epoch: this.#epoch, memberId, diskId, indexMin, repairedIndex, from: other.memberId };
      const fetched = await this.#fetchFrom(other, wanted);
      if (typeof fetched !== 'string') return fetched;
      report(fetched);
      reasons.push(fetched);
    }
    const next = 'Make sure that at least one of them runs and that --members names their current addresses, and repair again';
    throw new RepairRefused(`${dataDir}: no other member sent a usable state: ${reasons.join('; ')}. ${next}`);
  }

  /** Fetches the state of one member. Returns a phrase for operators if it cannot be used. */
  async #fetchFrom(other: MemberAddress, wanted: StateRequirements): Promise<Fetched | string> {
    const { memberId: from, address } = other;
    const { dataDir, found, report, progress } = this.#options;
    const received = new Set<SpoolReceiver>();
    let used: string | null = null;
    try {
      let path = '';
      await fetchSnapshot({
        address,
        hello: () => this.#peerRegistry.hello(from, found),
        credentials: () => (this.#security ?? noSecurity).dial(from),
        refuse: (hello) => this.#peerRegistry.refuse(hello),
        indexMin: wanted.indexMin as Index,
        begin: async () => {
          path = newSpoolPath(dataDir);
          const file = await SpoolReceiver.create(path);
          received.add(file);
          return file;
        },
        progress: (receivedBytes, sizeBytes) => progress(receivedBytes, sizeBytes, from),
      });
      report(`Received the state of ${addressedName(other)}. Checking it.`);
      const state = await checkFetchedState(path, wanted);
      used = path;
      return { from, path, state };
    } catch (error) {
      if (error instanceof FetchFailed) {
        if (error.refusal !== null) this.#throwIfFinal(from, error.refusal);
        return `${addressedName(other)} sent no state (${error.message.replace(/\.$/, '')})`;
      }
      if (error instanceof UnusableState) return `the state of ${addressedName(other)} cannot be used (${error.message})`;
      throw error;
    } finally {
      for (const file of received) {
        await file.close();
        if (file.path !== used) rmSync(file.path, { force: true });
      }
    }
  }
}
