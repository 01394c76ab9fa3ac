import type { ClusterFacts } from '../observation.ts';
import type { PlannedMember } from '../plan.ts';

/** A model of the membership rules of a cluster. A refused request changes nothing. */
export class ModelCluster {
  readonly voters: Set<number>;
  readonly learners: Map<number, PlannedMember> = new Map();
  readonly #runs: (id: number) => boolean;
  #highestId: number;
  #leaderId = 0;

  constructor(ids: readonly number[], runs: (id: number) => boolean) {
    this.voters = new Set(ids);
    this.#highestId = Math.max(...ids);
    this.#runs = runs;
  }

  has(id: number): boolean {
    return this.voters.has(id) || this.learners.has(id);
  }

  hasQuorum(voters: readonly number[] = [...this.voters]): boolean {
    return voters.filter(this.#runs).length * 2 > voters.length;
  }

  add(members: readonly PlannedMember[]): void {
    const added = members.filter(({ id }) => !this.has(id));
    if (!this.hasQuorum() || added.some(({ id }) => id <= this.#highestId || !this.#runs(id))) return;
    for (const member of added) this.learners.set(member.id, member);
    this.#highestId = Math.max(this.#highestId, ...this.learners.keys());
  }

  remove(ids: readonly number[]): void {
    if (!this.hasQuorum() || !this.hasQuorum([...this.voters].filter((id) => !ids.includes(id)))) return;
    for (const id of ids) for (const group of [this.voters, this.learners]) group.delete(id);
  }

  promote(): void {
    const member = [...this.learners.values()].find(({ id, kind }) => kind === 'voter' && this.#runs(id));
    if (!member || !this.hasQuorum()) return;
    this.learners.delete(member.id);
    this.voters.add(member.id).delete(member.replaces);
  }

  facts(): ClusterFacts | null {
    if (!this.hasQuorum()) return null;
    if (!this.voters.has(this.#leaderId) || !this.#runs(this.#leaderId)) this.#leaderId = [...this.voters].find(this.#runs)!;
    const members = [...this.voters, ...this.learners.keys()].map((memberId) => {
      const role = memberId === this.#leaderId ? 'leader' : this.voters.has(memberId) ? 'follower' : 'learner';
      const connected = this.#runs(memberId);
      return { memberId, role, connected, appliedIndex: connected ? 5_000 : null, alarms: [], own: true } as const;
    });
    return { clusterId: 'c1', highestId: this.#highestId, members };
  }
}
