import type { LevelAnswer } from '@env-cli/client';

import { withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';

/** The change of the feature level. Null: only show it. */
export type LevelChange = 'raise' | 'hold' | 'release' | null;

const columns: readonly Column[] = [
  { title: 'MEMBER', align: 'right' },
  { title: 'ADDRESS' },
  { title: 'UNDERSTANDS', align: 'right' },
  { title: 'CONNECTED' },
];

/** `env-cli cluster level [--raise|--hold|--release]`. */
export async function level(invocation: Invocation, change: LevelChange): Promise<void> {
  const response = await withClient(invocation, ({ cluster }) => {
    if (change === null) return cluster.level();
    return change === 'raise' ? cluster.raiseLevel() : cluster.holdLevel(change === 'hold');
  });
  if (await printAsData(invocation, response)) return;
  const rows = response.members.map(({ memberId, apiAddress, featureLevelMax, connected }) => [
    String(memberId),
    cell(apiAddress),
    featureLevelMax === 0 ? '' : String(featureLevelMax),
    connected ? 'yes' : invocation.style.red('no'),
  ]);
  if (change === null) await printData(invocation.io, formatTable(columns, rows, invocation));
  for (const line of levelLines(response)) await printMessage(invocation.io, line);
  if (change === 'raise') await printMessage(invocation.io, 'No member can return to a version that lacks this level.');
}

function levelLines({ level: now, levelMax, readyLevel, held, raisesInMs, missing }: LevelAnswer): string[] {
  const next =
    raisesInMs === null
      ? []
      : [
          `It rises to ${readyLevel} in ${Math.ceil(raisesInMs / 1000)} s if every member remains ready. After that, no member can return to an earlier version.`,
        ];
  return [
    now < levelMax ? `The feature level is ${now}.` : `The feature level is ${now}, the highest that the leader supports.`,
    ...next,
    ...(held ? [heldMessage(now < levelMax)] : []),
    ...(missing === '' ? [] : [`It cannot rise to ${levelMax} yet: ${missing}.`]),
  ];
}

function heldMessage(isBelowMax: boolean): string {
  return isBelowMax
    ? "The automatic raise is disabled. To raise the level now, run 'env-cli cluster level --raise'. To enable the automatic raise, run 'env-cli cluster level --release'."
    : "The automatic raise is disabled. To enable it again, run 'env-cli cluster level --release'.";
}
