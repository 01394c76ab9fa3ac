/** The plain variable in which one mirror keeps all of its stamps. */
import { createHash } from 'node:crypto';

import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { markerPrefix } from '@env-cli/provider-common';

import type { ListedVariable } from './platform.ts';
import { shortStampOf, stampFrom } from './stamp-place.ts';

export interface Entry {
  readonly stamp: Stamp;
  readonly isSecret: boolean;
  /**
   * The time that the platform gave to the confirmed write, in seconds since 1970. Otherwise the write is only announced. With `moving`, it changes
   * a secret into a plain variable or the reverse, so both belong to the mirror.
   */
  readonly written: number | 'announced' | 'moving';
}

const unconfirmedWords = { announced: '?', moving: '!' } as const;

export function recordNameOf({ clusterId, mirror }: StampOwner): string {
  return `${markerPrefix}${createHash('sha256').update(`${clusterId} ${mirror}`).digest('hex').slice(0, 12).toUpperCase()}`;
}

/** An entry has about 65 bytes besides its name. */
export function recordTextOf({ clusterId, mirror }: StampOwner, entries: ReadonlyMap<string, Entry>): string {
  const byEnvironment = Map.groupBy(entries, ([, { stamp }]) => stamp.environment);
  const environments = [...byEnvironment].map(([environment, own]) => [
    environment,
    Object.fromEntries(own.map(([name, entry]) => [name, entryTextOf(entry)])),
  ]);
  return JSON.stringify({ clusterId, mirror, environments: Object.fromEntries(environments) });
}

function entryTextOf({ stamp, isSecret, written }: Entry): string {
  const time = typeof written === 'number' ? written.toString(36) : unconfirmedWords[written];
  return `${shortStampOf(stamp)} ${isSecret ? 's' : 'p'}${time}`;
}

/** The entries by name. A damaged record has none, and neither has a copy under another name. */
export function entriesIn({ name, value }: ListedVariable): Map<string, Entry> {
  const entries = new Map<string, Entry>();
  const { clusterId, mirror, environments } = documentIn(value ?? '');
  if (typeof clusterId !== 'string' || typeof mirror !== 'string' || recordNameOf({ clusterId, mirror }) !== name) return entries;
  for (const [environment, own] of Object.entries(environments ?? {})) {
    for (const [key, text] of Object.entries(own ?? {})) {
      const [, short = '', type, time = ''] =
        /^(\S+) ([sp])([?!]|[0-9a-z]{1,10})$/.exec(typeof text === 'string' ? text : '') ?? [];
      const stamp = stampFrom(short, { clusterId, mirror, environment });
      const written =
        time === unconfirmedWords.announced ? 'announced' : time === unconfirmedWords.moving ? 'moving' : parseInt(time, 36);
      if (stamp !== null && /^\w+$/.test(key)) entries.set(key, { stamp, isSecret: type === 's', written });
    }
  }
  return entries;
}

function documentIn(text: string): Readonly<Record<string, unknown>> {
  try {
    return (JSON.parse(text) as Record<string, unknown> | null) ?? {};
  } catch {
    return {};
  }
}
