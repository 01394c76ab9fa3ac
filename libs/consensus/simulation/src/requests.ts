import {
  type Command,
  type CommandBody,
  commandLevel,
  type CommandResult,
  encodeCommand,
  type SessionUse,
} from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import type { MemberId } from '@env-cli/raft';
import type { ProposalBatch } from '@env-cli/replica';

import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';
import type { Event, Timeline } from './timeline.ts';

/** The deadline of a proposal or a read within a member. */
export const deadlineMs = 2000;
/** The maximum timeout, as a multiple of the first one. A lost reply must not use up the time for the recovery. */
const growthMax = 8;

/** `index` is the index of the applied entry, or 0. */
type ResultHandler = (result: CommandResult | 'failed', index: number) => void;

interface Waiting {
  readonly member: SimulatedMember;
  readonly onResult: ResultHandler;
  /** Fires when the client stops waiting. */
  readonly timeout: Event;
}

/** A command with its place in a session, if it has one. */
interface Request {
  readonly body: CommandBody;
  readonly session: SessionUse | null;
  /** The version of the access rules by which the request was checked. Defaults to that of the member that receives it. */
  readonly version?: number;
}

/** The commands that clients send. Each one has one result, or `failed` after a timeout. */
export class Requests {
  /** The number of commands that are still retried. */
  open = 0;
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #timeoutMs: number;
  /** Commands that reached a member. */
  readonly #counts: { attempts: number };
  readonly #waiting = new Map<number, Waiting>();
  #members: readonly SimulatedMember[] = [];
  #counter = 0;
  #backsOff = false;

  constructor(timeline: Timeline, random: Random, timeoutMs: number, counts: { attempts: number }) {
    this.#timeline = timeline;
    this.#random = random;
    this.#timeoutMs = timeoutMs;
    this.#counts = counts;
  }

  /** `members` can grow. */
  start(members: readonly SimulatedMember[]): void {
    this.#members = members;
  }

  /**
   * During the faults, clients retry with constant timeouts, which is harder for the members. Afterwards the timeouts increase.
   */
  startBackoff(): void {
    this.#backsOff = true;
  }

  /**
   * Sends a command to random members until `isEnough` accepts the result. After {@link startBackoff}, each attempt doubles the
   * timeout and the delay before the next attempt, like the SDK.
   */
  sendUntilDone(request: () => Request, isEnough: (result: CommandResult, index: number) => boolean): void {
    this.open++;
    let growth = 1;
    const attempt = (): void =>
      this.sendToAny(
        request(),
        (result, index) => {
          if (result !== 'failed' && isEnough(result, index)) {
            this.open--;
            return;
          }
          this.#timeline.after(this.#random.span(1, (growth * this.#timeoutMs) / 4), 'client', attempt);
          if (this.#backsOff) growth = Math.min(2 * growth, growthMax);
        },
        growth * this.#timeoutMs,
      );
    attempt();
  }

  /** Sends a command to a random member, once. */
  sendToAny(request: Request, onResult: ResultHandler, timeoutMs = this.#timeoutMs): void {
    // Sometimes prefer members that consider themselves the leader. A deposed leader then has entries that no other member has.
    const leading = this.#random.chance(0.3) ? this.#members.filter((one) => one.status?.role === 'leader') : [];
    this.sendTo(this.#random.pick(leading.length > 0 ? leading : this.#members), request, onResult, timeoutMs);
  }

  /** Sends a command to one member, once. */
  sendTo(
    member: SimulatedMember,
    { body, session, version }: Request,
    onResult: ResultHandler,
    timeoutMs = this.#timeoutMs,
  ): void {
    if (!member.alive) {
      onResult('failed', 0);
      return;
    }
    this.#counts.attempts++;
    const counter = ++this.#counter;
    const timeout = this.#timeline.after(timeoutMs, 'client', () => this.complete(counter, 'failed'));
    this.#waiting.set(counter, { member, onResult, timeout });
    const command: Command = {
      level: commandLevel(body),
      group: 1,
      namespace: 'default',
      principal: 'simulated',
      authorisationRevision: version ?? (member.tables === null ? 0 : readProgress(member.tables).accessVersion),
      requestId: { member: member.id, startNonce: member.incarnationNumber, counter },
      session,
      reason: new Uint8Array(),
      body,
    };
    member.propose(batchOf(counter, encodeCommand(command), member.clockMs + deadlineMs));
  }

  /** Only the first result counts. After a timeout, the command may still be applied. */
  complete(counter: number, result: CommandResult | 'failed', index = 0): void {
    const waiting = this.#waiting.get(counter);
    if (waiting === undefined) return;
    this.#waiting.delete(counter);
    this.#timeline.cancel(waiting.timeout);
    waiting.onResult(result, index);
  }

  /** Fails all commands of a crashed member. */
  died(id: MemberId): void {
    for (const [counter, { member }] of this.#waiting) if (member.id === id) this.complete(counter, 'failed');
  }
}

function batchOf(counter: number, bytes: Uint8Array, untilMs: number): ProposalBatch {
  return {
    counters: Float64Array.of(counter),
    deadlinesMs: Float64Array.of(untilMs),
    rows: Uint32Array.of(16),
    ends: Uint32Array.of(bytes.length),
    bytes,
  };
}
