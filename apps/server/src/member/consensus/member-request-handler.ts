import { type GrpcPeers, LookupPending } from '@env-cli/peers-grpc';
import type { MemberId } from '@env-cli/raft';
import { noLocation, refuseFeatureLevel, type Replica } from '@env-cli/replica';

import { helloProblemOf } from '../bootstrap/hello-only-admission.ts';
import { type UnsafeChange, unsafeChange } from '../membership/change-check.ts';
import type { MemberRequest, MemberReply } from '../membership/member-requests.ts';

/** Executes member requests on the consensus thread, which owns the replica and the peer connections. */
export class MemberRequestHandler {
  readonly #replica: Replica;
  readonly #memberId: number;
  readonly #peers: Pick<GrpcPeers, 'hello' | 'connected'>;
  readonly #featureLevel: () => number;

  /** `featureLevel` returns the level of the cluster in the local state. */
  constructor(parts: {
    readonly replica: Replica;
    readonly memberId: number;
    readonly peers: Pick<GrpcPeers, 'hello' | 'connected'>;
    readonly featureLevel: () => number;
  }) {
    this.#replica = parts.replica;
    this.#memberId = parts.memberId;
    this.#peers = parts.peers;
    this.#featureLevel = parts.featureLevel;
  }

  /** Calls `done` once with the reply. */
  handle(request: MemberRequest, done: (reply: MemberReply) => void): void {
    switch (request.kind) {
      case 'send-hello':
        void this.#requestHello(request, done);
        return;
      case 'change':
        if (this.#replica.withholds) done({ kind: 'refused', refusal: { code: 'restoring' } });
        else this.#change(request, done);
        return;
      case 'transfer':
        this.#replica.transferLeadership(request.to as MemberId | null, (reply) => {
          if (reply.kind !== 'ended') done(reply);
          else done(reply.outcome === 'leadership-ended' ? { kind: 'done' } : { kind: 'not-transferred' });
        });
        return;
    }
  }

  #change(
    { changes, force = false }: Extract<MemberRequest, { readonly kind: 'change' }>,
    done: (reply: MemberReply) => void,
  ): void {
    let unsafe: UnsafeChange | null = null;
    this.#replica.changeMembership(
      changes,
      (reply) => done(reply.kind === 'unsafe' ? { kind: 'refused', refusal: unsafe! } : reply),
      (status) => {
        // Raft refuses the change if this member is not the leader.
        if (force || status.role !== 'leader') return true;
        unsafe = unsafeChange(status, new Set([...this.#peers.connected, this.#memberId]), changes);
        return unsafe === null;
      },
    );
  }

  async #requestHello(
    { memberId, address, withinMs }: Extract<MemberRequest, { readonly kind: 'send-hello' }>,
    done: (reply: MemberReply) => void,
  ): Promise<void> {
    let announced = { location: noLocation, masterKeys: null as readonly string[] | null };
    const reply = await this.#peers
      .hello({ memberId, address }, withinMs, (location, masterKeys) => (announced = { location, masterKeys }))
      .catch((error: unknown) => ({ problem: helloProblemOf(error), isLookupPending: error instanceof LookupPending }));
    if ('problem' in reply) return done({ kind: 'unreachable', ...reply });
    if ('refusal' in reply) return done({ kind: 'rejected', refusal: reply.refusal });
    const { hello } = reply.welcome;
    // The cluster would refuse this member after it was added.
    const refusal = refuseFeatureLevel(this.#featureLevel(), hello);
    if (refusal !== null) return done({ kind: 'rejected', refusal });
    const { diskId, apiAddress } = hello;
    return done({ kind: 'hello-received', diskId, apiAddress, ...announced });
  }
}
