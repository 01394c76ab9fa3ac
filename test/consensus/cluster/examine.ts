import assert from 'node:assert/strict';

import { parseLine } from '../../../apps/cli/src/testing/command-tree.ts';
import { run } from '../../../apps/cli/src/testing/run-program.ts';
import type { Report } from '../../../apps/cli/src/verbs/doctor/report.ts';

/** Throws if the command line refuses a proposed command. */
export function parseProposal(command: string): void {
  const line = command
    .replace(/^env-cli /, '')
    .replace('SIZE', '1GiB')
    .replaceAll("'", '');
  try {
    parseLine(line);
  } catch (error) {
    if ((error as { code?: string }).code !== 'commander.helpDisplayed') throw new Error(command, { cause: error });
  }
}

/** Runs `env-cli doctor`. `found` has the ids of the findings of each subject that is not ok. */
export async function examine(env: Readonly<Record<string, string>>, ...flags: string[]) {
  const { stdout, stderr, exitCode } = await run(['doctor', '-o', 'json', ...flags], { env, now: () => new Date() });
  assert.notEqual(stdout, '', stderr);
  const { checks } = JSON.parse(stdout) as Report;
  const findings = checks.flatMap((check) => check.findings);
  for (const next of new Set(findings.map((finding) => finding.next))) parseProposal(next);
  const found = Object.fromEntries(
    checks.filter(({ state }) => state !== 'ok').map((check) => [check.id, check.findings.map(({ id }) => id).join(' ')]),
  );
  return { exitCode, found, findings, ok: checks.filter(({ state }) => state === 'ok').map(({ id }) => id) };
}
