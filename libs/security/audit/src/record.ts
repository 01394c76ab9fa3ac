import type { AuditOutcome, CountedEvent } from './event.ts';

/** A record in an audit file. */
export interface AuditRecord extends CountedEvent {
  /** The member that served the call. */
  readonly member: number;
  /** Counts the records of a member from 1 on. */
  readonly sequence: number;
}

/** A longer name is no name of the cluster. A client can send any text, and the file must stay small. */
const nameCharactersMax = 256;

/**
 * Encodes a record as a line of JSON. Empty fields are omitted.
 *
 * Each field is named here, so that an event with further fields cannot reach the file.
 */
export function lineOf(record: AuditRecord): string {
  const { sequence, member, timeMs, untilMs, count, environments, revision, firstRevision, outcome } = record;
  const names = environments.length === 0 ? '' : `,"environments":[${environments.map(quoted).join(',')}]`;
  const until = count === 1 ? '' : `,"until":"${isoTime(untilMs)}"`;
  const revisions = firstRevision === revision ? '' : `,"firstRevision":${firstRevision}`;
  return (
    `{"time":"${isoTime(timeMs)}"${until},"member":${member},"sequence":${sequence}` +
    field('principal', record.principal) +
    field('proof', record.proof) +
    field('address', record.address) +
    field('method', record.method) +
    field('verb', record.verb) +
    field('namespace', record.namespace) +
    names +
    (record.variables === undefined ? '' : `,"variables":[${record.variables.map(quoted).join(',')}]`) +
    field('object', record.object) +
    revisions +
    (revision === 0 ? '' : `,"revision":${revision}`) +
    field('outcome', outcome) +
    field('reason', record.reason) +
    field('grant', record.grant) +
    (count === 1 ? '}\n' : `,"count":${count}}\n`)
  );
}

/** Decodes a line of an audit file. Null if it contains no record, or a damaged one. */
export function recordOf(line: string): AuditRecord | null {
  if (!line.startsWith('{"time":')) return null;
  const fields = fieldsOf(line);
  if (fields === null) return null;
  const text = (name: string): string => String(fields[name] ?? '');
  const number = (name: string): number => Number(fields[name] ?? 0);
  const timeMs = msOf(text('time'));
  const revision = number('revision');
  return {
    timeMs,
    untilMs: fields['until'] === undefined ? timeMs : msOf(text('until')),
    member: number('member'),
    sequence: number('sequence'),
    principal: text('principal'),
    proof: text('proof'),
    address: text('address'),
    method: text('method'),
    verb: text('verb'),
    namespace: text('namespace'),
    environments: (fields['environments'] ?? []) as unknown as readonly string[],
    ...(Array.isArray(fields['variables']) && { variables: fields['variables'] as readonly string[] }),
    object: text('object'),
    revision,
    firstRevision: fields['firstRevision'] === undefined ? revision : number('firstRevision'),
    outcome: text('outcome') as AuditOutcome,
    reason: text('reason'),
    grant: text('grant'),
    count: fields['count'] === undefined ? 1 : number('count'),
  };
}

function fieldsOf(line: string): Readonly<Record<string, string | number | undefined>> | null {
  try {
    return JSON.parse(line);
  } catch {
    return null;
  }
}

function field(name: string, text: string): string {
  return text === '' ? '' : `,"${name}":${quoted(text)}`;
}

function quoted(text: string): string {
  return JSON.stringify(text.length > nameCharactersMax ? text.slice(0, nameCharactersMax) : text);
}

let lastTime = { timeMs: 0, text: '' };

/** Many records have the same time. */
function isoTime(timeMs: number): string {
  // A conversion, which does not read the clock.
  // oxlint-disable-next-line no-restricted-globals
  if (lastTime.timeMs !== timeMs || lastTime.text === '') lastTime = { timeMs, text: new Date(timeMs).toISOString() };
  return lastTime.text;
}

function msOf(time: string): number {
  // oxlint-disable-next-line no-restricted-globals
  return Date.parse(time);
}
