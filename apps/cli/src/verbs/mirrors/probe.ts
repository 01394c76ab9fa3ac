import type { MirrorTestAnswer } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';

const columns: readonly Column[] = [
  { title: 'STEP' },
  { title: 'RESULT' },
  { title: 'MISSING PERMISSION', optional: true, wraps: true },
  { title: 'DETAIL', optional: true, wraps: true },
];

export const remainingTexts = {
  exists: 'remains at the target. The next test that has all permissions removes it',
  unknown: 'may remain at the target. The next test that has all permissions removes it',
  'soft-deleted': 'is deleted. The target keeps it until its recovery period ends',
} as const;

/** `env-cli mirror test NAME`. The exit code is 1 if a step failed. */
export async function testMirror(invocation: Invocation, name: string): Promise<void> {
  const { origins, timeoutMs } = invocation.settings;
  const options = origins.timeout.from === 'default' ? {} : { timeoutMs };
  const response = await withClient(invocation, (client) => client.mirrors.test(name, options));
  if (!(await printAsData(invocation, response))) await printReport(invocation, name, response);
  if (response.passed) return;
  const failed = response.steps.filter(({ result }) => result === 'failed');
  const missing = [...new Set(failed.flatMap(({ missingPermissions }) => missingPermissions))];
  const next = missing.length === 0 ? 'Correct the cause' : `Allow ${missing.join(', ')}`;
  throw refusedError(
    `mirror ${name} failed the test on member ${response.header.memberId}. ${next}, then run 'env-cli mirror test ${shellWord(name)}' again.`,
  );
}

async function printReport(invocation: Invocation, name: string, response: MirrorTestAnswer): Promise<void> {
  const { io, style } = invocation;
  const { header, passed, probe, steps, remaining } = response;
  const results = { ok: style.green('ok'), failed: style.red('failed'), 'not-checked': style.yellow('not checked') };
  const rows = steps.map(({ action, result, missingPermissions, detail }) => [
    action,
    results[result],
    cell(missingPermissions.join(', ')),
    cell(detail),
  ]);
  await printData(io, formatTable(columns, rows, invocation));
  for (const { key, state } of remaining) await printMessage(io, `The probe ${cell(key)} ${remainingTexts[state]}.`);
  if (!passed) return;
  const place = `on member ${header.memberId}`;
  if (!steps.some(({ action, result }) => action === 'read' && result === 'ok'))
    return await printMessage(io, `The test of mirror ${name} ${place} is incomplete. Reading and writing were not checked.`);
  const scope = probe === '' ? '. Writing was not checked' : `, with the probe ${cell(probe)}`;
  await printMessage(io, `Mirror ${name} passed the test ${place}${scope}.`);
}
