import type { SimulatedMember } from './simulated-member.ts';
import type { MessageRecord } from './network.ts';

/** The role of a member during a time span. */
export interface Span {
  readonly fromMs: number;
  toMs: number;
  readonly state: 'follower' | 'pre-candidate' | 'candidate' | 'leader' | 'paused' | 'down' | 'lost';
  readonly term: number;
}

/** The data of the page that shows a run. */
export interface Recording {
  readonly spans: ReadonlyMap<number, Span[]>;
  readonly messages: readonly MessageRecord[];
  /** The number of messages after the first {@link messagesMax}. */
  readonly messagesLeftOut: number;
  /** The lines of the trace. */
  readonly lines: readonly { readonly atMs: number; readonly text: string }[];
}

const messagesMax = 60_000;

/** Records a run without changing it. */
export class Recorder implements Recording {
  readonly spans = new Map<number, Span[]>();
  readonly messages: MessageRecord[] = [];
  readonly lines: { readonly atMs: number; readonly text: string }[] = [];
  messagesLeftOut = 0;

  message(carried: MessageRecord): void {
    if (this.messages.length < messagesMax) this.messages.push(carried);
    else this.messagesLeftOut++;
  }

  line(atMs: number, text: string): void {
    this.lines.push({ atMs, text });
  }

  /** Called after each event. */
  observe(nowMs: number, members: readonly SimulatedMember[]): void {
    for (const member of members) {
      const state = stateOf(member);
      const term = member.status?.term ?? 0;
      let spans = this.spans.get(member.id);
      if (spans === undefined) this.spans.set(member.id, (spans = []));
      const last = spans.at(-1);
      if (last !== undefined) last.toMs = nowMs;
      if (last?.state !== state || last.term !== term) spans.push({ fromMs: nowMs, toMs: nowMs, state, term });
    }
  }
}

function stateOf(member: SimulatedMember): Span['state'] {
  if (member.isLost) return 'lost';
  if (!member.alive) return 'down';
  if (!member.running) return member.status === null ? 'down' : 'paused';
  return member.status?.role ?? 'down';
}
