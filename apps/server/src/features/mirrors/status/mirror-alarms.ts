import type { MessageInitShape } from '@bufbuild/protobuf';
import { deliveryFactsOf } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { custodyOf, isFenced, type MirrorRow, readMirrors } from '@env-cli/mirroring';
import { AlarmKind, type AlarmSchema } from '@env-cli/wire';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { canSee } from '../rights/mirror-rights.ts';
import { obstacleMessages } from './obstacle-messages.ts';

const wireKinds = { abandoned: AlarmKind.MIRROR_ABANDONED, fenced: AlarmKind.MIRROR_FENCED } as const;

/** The mirrors with each alarm. These alarms are derived from the state, so they end with their causes. */
export function alarmedMirrors(tables: ReadTables): (readonly [keyof typeof wireKinds, MirrorRow[]])[] {
  const mirrors = readMirrors(tables, null);
  const facts = deliveryFactsOf(tables);
  return [
    ['abandoned', mirrors.filter((mirror) => custodyOf(mirror).abandonedCount > 0)],
    ['fenced', mirrors.filter((mirror) => isFenced(facts, mirror))],
  ];
}

/** One alarm of each kind. It names the first mirror that the caller can see. */
export function mirrorAlarms({ tables, rights }: Snapshot): MessageInitShape<typeof AlarmSchema>[] {
  return alarmedMirrors(tables).flatMap(([kind, mirrors]) => {
    if (mirrors.length === 0) return [];
    const { cause, next } = obstacleMessages[kind];
    const shown = mirrors.find((mirror) => canSee(rights, mirror));
    const first = shown ? `Mirror ${shown.definition.name} of the namespace ${shown.namespace}` : 'A mirror that you cannot see';
    const more = mirrors.length === 1 ? '' : `, and ${mirrors.length - 1} more`;
    return {
      kind: wireKinds[kind],
      description: `${first}${more}: ${cause}.`,
      nextStep: `${next(shown?.definition ?? { name: 'NAME' })}.`,
    };
  });
}
