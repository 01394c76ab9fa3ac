import type { ReadTables } from '@env-cli/keyspace';
import { type MirrorRow, readOutbox } from '@env-cli/mirroring';

import { alarmedMirrors } from './mirror-alarms.ts';

/** Maximum number of rows per mirror that are searched for the oldest one. */
const agedRowsMax = 200;

const nameOf = ({ namespace, definition }: MirrorRow): string => `${namespace}/${definition.name}`;

/** The metrics of mirrors that come from the replicated state. */
export function storedFigures(tables: ReadTables, mirrors: readonly MirrorRow[], nowMs: number): Record<string, number> {
  const figures: Record<string, number> = {};
  for (const [kind, alarmed] of alarmedMirrors(tables)) {
    figures[`alarms{kind="mirror-${kind}"}`] = alarmed.length;
    for (const mirror of alarmed) figures[`alarm_subjects{kind="mirror-${kind}",subject="mirror ${nameOf(mirror)}"}`] = 1;
  }
  let oldestSeconds = 0;
  for (const mirror of mirrors) {
    const seconds = Math.max(
      0,
      ...readOutbox(tables, mirror.id, '', agedRowsMax).map(({ sinceMs }) => (nowMs - sinceMs) / 1_000),
    );
    oldestSeconds = Math.max(oldestSeconds, seconds);
    figures[`mirror_oldest_due_seconds{mirror="${nameOf(mirror)}"}`] = seconds;
    figures[`mirror_dead_letters{mirror="${nameOf(mirror)}"}`] = mirror.failedCount;
  }
  return {
    ...figures,
    outbox_due_rows: mirrors.reduce((sum, { pendingCount }) => sum + pendingCount, 0),
    outbox_oldest_due_seconds: oldestSeconds,
    outbox_dead_letters: mirrors.reduce((sum, { failedCount }) => sum + failedCount, 0),
  };
}
