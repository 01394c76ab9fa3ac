import { assert, unreachable } from '@env-cli/support';

import { decide } from '../decide.ts';
import type { Decision, Step } from '../decision.ts';
import type { ClaimFacts, Intent, JobState, Observation, PodFacts, SetFacts } from '../observation.ts';
import { idsOf, type Plan, roleOf, votersAvailableMin } from '../plan.ts';
import { ModelCluster } from './model-cluster.ts';

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };
type ModelPod = Mutable<Pick<PodFacts, 'id' | 'role' | 'revision' | 'sinceMs'>> & { started: boolean };

const settleTurns = 120;

/** A model of Kubernetes with one Store. Members with the revision `broken` do not start, and those with `level-7` cannot roll. */
export class ModelWorld {
  readonly intent: Mutable<Intent> = {
    voters: 3,
    readers: 0,
    revision: 'a',
    paused: false,
    allowsOutage: false,
    replaceLostAfterMs: 1_800_000,
    restoreSource: null,
  };
  readonly sets: Map<number, Mutable<SetFacts>> = new Map();
  readonly pods: Map<number, ModelPod> = new Map();
  readonly claims: Map<number, Mutable<ClaimFacts>> = new Map();
  readonly wiped: Set<number> = new Set();
  readonly stranded: Set<number> = new Set();
  readonly restarted: number[] = [];
  readonly #restored = new Set<number>();
  plan: Plan | null = null;
  cluster: ModelCluster | null = null;
  outageBackup: JobState = 'missing';
  nowMs = 0;

  observe(): Observation {
    const { nowMs, plan, outageBackup } = this;
    const pods = [...this.pods.values()].map((pod): PodFacts => {
      const { id } = pod;
      const failure = this.wiped.has(id) ? 'other-disk' : pod.revision === 'broken' ? '' : null;
      const state = { running: this.#runs(id), ready: this.#isReady(id), stranded: this.stranded.has(id), terminating: false };
      return { ...pod, ...state, failure, region: '', zone: `zone-${id % 3}`, problem: '' };
    });
    return {
      nowMs,
      plan,
      pods,
      outageBackup,
      intent: { ...this.intent },
      sets: [...this.sets.values()],
      claims: [...this.claims.values()],
      cluster: this.cluster?.facts() ?? null,
      responses: pods
        .filter(({ id, running }) => running && this.cluster?.has(id))
        .map(({ id, revision }) => {
          const level = revision === 'level-7' ? 7 : 9;
          return { id, clusterId: 'c1', level, levelMax: level };
        }),
      restoreJob: this.#restored.has(plan?.restore?.id ?? 0) ? 'complete' : 'missing',
    };
  }

  /** A new operator decides now. The returned function executes the step, with the conditions that real requests have. */
  prepare(): () => void {
    const seen = this.observe();
    const pods = new Map(this.pods);
    const { step } = decide(seen);
    return () => {
      if (step === null || (step.kind === 'store-plan' && this.plan !== seen.plan)) return;
      if ((step.kind === 'delete-pod' || step.kind === 'evict-pod') && pods.get(step.id) !== this.pods.get(step.id)) return;
      const tolerated = this.cluster !== null && this.cluster.voters.size >= 3 && this.cluster.hasQuorum();
      this.#execute(step, seen);
      assert(!tolerated || seen.plan?.restartsAll === true || this.cluster!.hasQuorum(), `${step.kind} keeps the quorum`);
    };
  }

  /** Kubernetes and the members make progress. */
  tick(): void {
    this.nowMs += 1_000;
    if (this.outageBackup === 'running') this.outageBackup = 'complete';
    for (const pod of this.pods.values()) {
      pod.started = true;
      if (!this.sets.has(pod.id)) this.pods.delete(pod.id);
    }
    for (const set of this.sets.values()) {
      const { id, role, revision } = set;
      set.observed = true;
      if (!this.pods.has(id)) this.pods.set(id, { id, role, revision, sinceMs: this.nowMs, started: false });
      if (!this.claims.has(id))
        this.claims.set(id, { id, kind: role === 'reader' ? 'reader' : 'voter', lost: false, keepUntilMs: null });
    }
    const first = idsOf(this.plan?.members ?? []);
    const founds = this.plan?.bootstrap ? this.cluster === null : this.#restored.has(first[0]!) && this.plan?.clusterId === '';
    if (founds && first.every((id) => this.#runs(id))) this.cluster = new ModelCluster(first, (id) => this.#runs(id));
    this.cluster?.promote();
  }

  settle(): Decision {
    for (let turn = 0; turn < settleTurns; turn++) {
      this.prepare()();
      this.tick();
      if (decide(this.observe()).state === 'ready') break;
    }
    return decide(this.observe());
  }

  #execute(step: Step, seen: Observation): unknown {
    switch (step.kind) {
      case 'store-plan':
        assert(!step.plan.bootstrap || this.cluster === null, 'a Store bootstraps once');
        return (this.plan = step.plan);
      case 'apply-set': {
        const { id } = step.member;
        const replaceRequested = this.sets.get(id)?.replaceRequested ?? false;
        return this.sets.set(id, {
          id,
          role: roleOf(step.member),
          revision: seen.intent.revision,
          observed: false,
          replaceRequested,
        });
      }
      case 'label-pod':
        return Object.assign(this.pods.get(step.member.id) ?? {}, { role: roleOf(step.member) });
      case 'add-members':
        return this.cluster?.add(step.members);
      case 'replace-member':
        return this.cluster?.add([step.member]);
      case 'remove-members':
        return this.cluster?.remove(idsOf(step.members));
      case 'delete-set':
      case 'delete-claim':
        assert(!this.cluster?.voters.has(step.id), 'a voter keeps its objects');
        return (step.kind === 'delete-set' ? this.sets : this.claims).delete(step.id);
      case 'evict-pod':
      case 'delete-pod':
        if (step.kind === 'evict-pod' && !this.#budgetAllows(step.id)) return null;
        this.restarted.push(step.id);
        return this.pods.delete(step.id);
      case 'retire-claim':
        return Object.assign(this.claims.get(step.id) ?? {}, { keepUntilMs: step.keepUntilMs });
      case 'start-backup':
        return this.outageBackup === 'missing' && (this.outageBackup = 'running');
      case 'start-restore':
        return this.#restored.add(step.id);
      default:
        return unreachable(step);
    }
  }

  #budgetAllows(evicted: number): boolean {
    const others = [...this.pods.values()].filter(({ id, role }) => id !== evicted && role === 'voter' && this.#isReady(id));
    return others.length >= votersAvailableMin(this.plan!);
  }

  #runs(id: number): boolean {
    const pod = this.pods.get(id);
    return pod?.started === true && pod.revision !== 'broken' && !this.wiped.has(id) && !this.stranded.has(id);
  }

  #isReady(id: number): boolean {
    return this.#runs(id) && this.cluster?.has(id) === true && this.cluster.hasQuorum();
  }
}

/** A world whose Store has settled. */
export function worldOf(intent: Partial<Intent> = {}): ModelWorld {
  const world = new ModelWorld();
  Object.assign(world.intent, intent);
  world.settle();
  return world;
}
