import type { Schema } from '@env-cli/client';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { schemaObjectOf } from '../../manifest-format/schema-object.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { PagedOutput } from '../../output/paged-output.ts';
import type { Column } from '../../output/table.ts';
import { oneLine } from '../../output/text.ts';
import { endDryRun } from '../../writing/dry-run.ts';
import { typesModuleOf } from './types-module.ts';

const columns: readonly Column[] = [
  { title: 'NAME' },
  { title: 'SCOPE' },
  { title: 'RULES', align: 'right' },
  { title: 'CLOSED' },
  { title: 'PARTIAL', wraps: true },
];

/** `env-cli schema list [ENVIRONMENT]`. */
export async function list(invocation: Invocation, environment: string): Promise<void> {
  const output = new PagedOutput(invocation, 'schemas', columns);
  let count = 0;
  await withClient(invocation, async ({ schemas }) => {
    for await (const { items } of schemas.list({ environment }).pages()) {
      count += items.length;
      await output.print(items, ({ name, scope, variables, closed, partial = [] }) => [
        name,
        formatLinkScope(scope),
        String(Object.keys(variables).length),
        closed ? 'yes' : 'no',
        partial.map(formatLinkScope).join(' '),
      ]);
    }
  });
  await output.end();
  if (count === 0 && invocation.output === 'table')
    await printMessage(invocation.io, "There is no schema. To start one, run 'env-cli schema init ENVIRONMENT'.");
}

/** `env-cli schema show SCHEMA`. */
export async function show(invocation: Invocation, name: string): Promise<void> {
  await printAsData(invocation, schemaObjectOf(await read(invocation, name)));
}

/** `env-cli schema types SCHEMA`. */
export async function types(invocation: Invocation, name: string): Promise<void> {
  await printData(invocation.io, typesModuleOf(await read(invocation, name)));
}

/** `env-cli schema delete SCHEMA`. */
export async function remove(invocation: Invocation, name: string): Promise<void> {
  invocation.attempt = { checkCommand: 'env-cli schema list' };
  const answer = await withClient(invocation, ({ schemas }) => schemas.delete(name));
  if (!answer.changed) throw missingError(name);
  if (!(await printAsData(invocation, answer))) await printMessage(invocation.io, `The schema ${name} was deleted.`);
}

/** `env-cli schema delete SCHEMA --dry-run`. */
export async function previewRemoval(invocation: Invocation, name: string): Promise<void> {
  const schema = await read(invocation, name);
  const scope = formatLinkScope(schema.scope);
  const { allowed, mode } = await withClient(invocation, ({ access }) => access.canI('grant', { environment: schema.scope }));
  if (!allowed && mode === 'on')
    throw refusedError(`you do not have the right "grant" for ${scope}. Ask an administrator for the role maintainer.`);
  if (await printAsData(invocation, { changed: true, preview: { schema } })) return;
  await printData(invocation.io, `The schema ${name} of ${scope} would be deleted\n`);
  await endDryRun(invocation, true);
}

function read(invocation: Invocation, name: string): Promise<Schema> {
  return withClient(invocation, async ({ schemas }) => {
    for await (const schema of schemas.list({ name })) if (schema.name === name) return schema;
    throw missingError(name);
  });
}

function missingError(name: string): CliError {
  return new CliError(
    exitCodes.notFound,
    `schema ${oneLine(name)} does not exist. To list all schemas, run 'env-cli schema list'.`,
  );
}
