import type { EnvCliError } from '@env-cli/client';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatAge, oneLine } from '../../output/text.ts';

const columns: readonly Column[] = [
  { title: 'NAME' },
  { title: 'ORIGIN' },
  { title: 'REVISION', align: 'right' },
  { title: 'CHANGED', optional: true },
  { title: 'NOTES', optional: true, wraps: true },
];

/** `env-cli explain ENVIRONMENT VARIABLE`. */
export async function explain(invocation: Invocation, environment: string, name: string): Promise<void> {
  const { io, settings } = invocation;
  assertOnlyNames('explain', [name]);
  invocation.attempt = { environment, atRevision: settings.revision };
  const answer = await withClient(invocation, ({ links }) => links.explain(environment, name, readOptions(invocation))).catch(
    (error: Partial<EnvCliError>) => {
      if (error.details?.violations[0]?.field !== 'variable') throw error;
      const command = proposedCommand(settings.namespace, 'get', environment);
      throw new CliError(
        exitCodes.notFound,
        `${environment} has no variable ${oneLine(name)}. To list its variables, run ${command}.`,
      );
    },
  );
  if (await printAsData(invocation, answer)) return;
  const rows = answer.parts.map(({ depth, variable, origin, template, secret, revision, principal, time, overrides }) => [
    '  '.repeat(depth) + cell(variable),
    cell(origin),
    revision === 0 ? '' : String(revision),
    listOf(principal, time && formatAge(time, io.now())),
    listOf(template && 'template', secret && 'secret', overrides.length > 0 && `overrides ${overrides.join(', ')}`),
  ]);
  await printData(io, formatTable(columns, rows, invocation));
  if (answer.frozen !== '') await printMessage(io, `${environment} is frozen: ${oneLine(answer.frozen)}`);
}

function listOf(...parts: readonly (string | false | null)[]): string {
  return cell(parts.filter(Boolean).join(', '));
}
