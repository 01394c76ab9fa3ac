import { shellWord } from '@env-cli/support';

import { formatCount } from '../../output/text.ts';
import { type Event, idOf, namesMax, textOf } from './event.ts';

interface Summary {
  readonly count: number;
  readonly firstRevision: number;
  readonly lastRevision: number;
  /** One more than the text shows, if there are more. */
  readonly environments: readonly string[];
  readonly principals: readonly string[];
}

/** The cluster writes these beginnings of a reason. Such changes are rare and important, and a `viewer` gets no alarm for an emergency. */
const notableReason = /^(?:emergency: |request \d)/;

/** One event in place of a change or a summary, and of the change that follows it. Null for other events, which keep their own lines. */
export function summarized(earlier: Event, later: Event): Event | null {
  const [one, other] = [summaryOf(earlier), summaryOf(later)];
  if (one === null || other === null) return null;
  const union = (key: 'environments' | 'principals'): string[] =>
    [...new Set([...one[key], ...other[key]])].slice(0, namesMax + 1);
  const { firstRevision } = one;
  const { lastRevision } = other;
  const [count, environments, principals] = [one.count + other.count, union('environments'), union('principals')];
  const text = textOf(
    String(later.data['namespace']),
    `Too many changes for single lines: ${formatCount(count, 'change')} from revision ${firstRevision} to ${lastRevision},`,
    `in ${someOf(environments)}, by ${someOf(principals)}. See 'env-cli history ${shellWord(environments[0]!)}'.`,
  );
  const summary: Summary = { count, firstRevision, lastRevision, environments, principals };
  return { type: 'summary', id: idOf(earlier.id, later.id), time: later.time, data: { ...summary }, text };
}

function summaryOf({ type, data }: Event): Summary | null {
  if (type === 'summary') return data as unknown as Summary;
  if (type !== 'environment.changed' && type !== 'dependents.changed') return null;
  if (type === 'environment.changed' && notableReason.test(String(data['reason']))) return null;
  const revision = Number(data['revision']);
  const environments = type === 'environment.changed' ? [String(data['environment'])] : (data['environments'] as string[]);
  const count = Number(data['environmentCount'] ?? 1);
  return { count, firstRevision: revision, lastRevision: revision, environments, principals: [String(data['principal'])] };
}

function someOf(names: readonly string[]): string {
  return `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? ' and others' : ''}`;
}
