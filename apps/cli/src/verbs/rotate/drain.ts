import type { RotationState } from '@env-cli/editing';

import { formatCount, formatTime } from '../../output/text.ts';
import { type Evidence, type Facts, otherUser, type Plan, type Step, type Wait } from './plan.ts';

/** The state remembers so many holders, and so many readers. Further ones count while a member remembers them. */
const rememberedMax = 100;

/** Stands among the readers after a repair, because the reads of the lost steps are unknown. No instance has this name. */
export const unknownReader = 'a program from before the repair';

/** The drain begins again after each of these. The other reasons to wait show no use, or have an end of their own. */
const signs: ReadonlySet<Wait['kind']> = new Set(['connection', 'dependent', 'mirror', 'instance']);

/** Keeps the order, so that a full list causes no further writes. */
export function remembered(...lists: (readonly string[] | undefined)[]): string[] {
  return [...new Set(lists.flatMap((list) => list ?? []))].slice(0, rememberedMax);
}

export function drain(plan: Plan, before: RotationState, { nowMs, target, evidence }: Facts): Step {
  if (before.mode === 'urgent') return retire(before);
  const received = plan.consumers.filter((name) => before.received.includes(name) || evidence!.received.includes(name));
  const readers = readersOf(before, evidence!);
  const old = otherUser(plan, before.user);
  const [dueMs, connections] = [before.sinceMs + plan.everyMs, target.connections.get(old) ?? 0];
  const uses: Wait[] = [];
  if (connections > 0) uses.push({ kind: 'connection', message: `${old} has ${formatCount(connections, 'open connection')}` });
  for (const name of plan.consumers.filter((consumer) => !received.includes(consumer)))
    uses.push({ kind: 'consumer', message: `the consumer ${name} has not received the new password` });
  uses.push(...(target.gaps ?? []).map((message) => ({ kind: 'incomplete', message }) as const), ...evidence!.waits);

  // A reader may be long gone. Its last drain therefore ends when the next rotation is due.
  const isUsed = uses.some(({ kind }) => signs.has(kind)) || (readers.length > 0 && nowMs < dueMs - plan.drainMs);
  // The use can have lasted until this run, so the drain begins now, and not at the last run that saw it.
  const quietMs = isUsed ? 0 : before.quietMs || nowMs;
  const endMs = quietMs + plan.drainMs;
  const waits: Wait[] = [];
  if (before.mode === 'held') waits.push({ kind: 'held', message: '--unretire keeps the old login enabled until --retire' });
  if (!isUsed && nowMs < endMs) waits.push({ kind: 'drain', message: `the drain lasts until ${formatTime(new Date(endMs))}` });
  waits.push(...uses);
  const followers = new Set(evidence!.followers);
  if (nowMs < dueMs || waits.length > 0) waits.push(...readers.filter((name) => !followers.has(name)).map(readerWait));
  const servedMs = readers.length === 0 && before.readers?.length ? nowMs : (before.servedMs ?? 0);
  const state = { ...before, received, quietMs, servedMs, readers: remembered(readers) };
  return waits.length > 0 ? { kind: 'wait', state, waits } : retire(state);
}

export function retire(state: RotationState): Step {
  return { kind: 'retire', state: { ...state, phase: 'idle', readers: [] } };
}

function readersOf({ readers = [], holders = [] }: RotationState, evidence: Evidence): string[] {
  const served = new Set([...holders, ...evidence.holders]);
  return [...new Set([...readers, ...evidence.readers])].filter((name) => !served.has(name));
}

function readerWait(name: string): Wait {
  return { kind: 'reader', message: `${name} ${name === unknownReader ? 'can have' : 'has read only'} the old password` };
}
