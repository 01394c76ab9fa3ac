import type { CommittedRun } from './counter-machine.ts';

/** The guarantees of a member, collected from the marks in its trace. The member must keep them after a crash. */
export class AcknowledgedState {
  #guarantees: Guarantees;

  /** `guarantees` are those from before the recording. */
  constructor(guarantees: Guarantees = noGuarantees) {
    this.#guarantees = guarantees;
  }

  take(mark: string): void {
    const [what, ...rest] = mark.split(' ');
    const [first = 0, second = 0, third = 0] = rest.map(Number);
    const guarantees = this.#guarantees;
    switch (what) {
      case 'ready':
        this.#guarantees = { ...guarantees, ready: true };
        break;
      case 'commit': {
        // Committed entries without an acknowledgement can be lost together with their leader. Other entries then replace them.
        const before = guarantees.committed
          .filter(({ from }) => from < first)
          .map((run) => ({ ...run, to: Math.min(run.to, first - 1) }));
        this.#guarantees = { ...guarantees, committed: [...before, { from: first, to: second, term: third }] };
        break;
      }
      case 'applied':
        this.#guarantees = { ...guarantees, applied: first };
        break;
      case 'voted':
        this.#guarantees = { ...guarantees, vote: { term: first, votedFor: second } };
        break;
      default:
        throw new Error(`unknown mark: ${mark}`);
    }
  }

  /** The current guarantees, for the process that checks an image. */
  get now(): Guarantees {
    return this.#guarantees;
  }
}

/** The minimum content of an image. */
export interface Guarantees {
  /** True if the member has reported that it is ready. Before that, an empty directory is no loss. */
  readonly ready: boolean;
  /** All committed entries, acknowledged or not. */
  readonly committed: readonly CommittedRun[];
  /** The last index that was acknowledged as applied. */
  readonly applied: number;
  /** 0 means no vote. */
  readonly vote: { readonly term: number; readonly votedFor: number };
}

const noGuarantees: Guarantees = { ready: false, committed: [], applied: 0, vote: { term: 0, votedFor: 0 } };
