import type { Alarm } from '@env-cli/client';

import type { AlarmArgument } from '../../arguments/alarm-argument.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatTable, type Column } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';

const alarmColumns: readonly Column[] = [
  { title: 'ALARM' },
  { title: 'MEMBER', align: 'right' },
  { title: 'INDEX', align: 'right' },
  { title: 'RAISED' },
];

/** `env-cli cluster alarms`. */
export async function alarms(invocation: Invocation, clear: readonly AlarmArgument[]): Promise<void> {
  const response = await withClient(invocation, (client) => client.cluster.alarms(clear));
  if (await printAsData(invocation, response)) return;
  if (response.alarms.length === 0) {
    await printMessage(invocation.io, 'No alarm is active.');
    return;
  }
  const rows = response.alarms.map(({ kind, memberId, index, raisedTime }) => [
    invocation.style.red(kind),
    memberId === 0 ? '' : String(memberId),
    index === 0 ? '' : String(index),
    formatTime(raisedTime),
  ]);
  await printData(invocation.io, formatTable(alarmColumns, rows, invocation));
  for (const { description, nextStep } of response.alarms)
    if (description !== undefined) await printMessage(invocation.io, oneLine(`${description} ${nextStep}`));
}

export function formatAlarm({ kind, memberId, index }: Alarm): string {
  return `${kind}${memberId === 0 ? '' : ` of member ${memberId}`}${index === 0 ? '' : `, raised at log index ${index}`}; see docs/operate/operating.md`;
}
