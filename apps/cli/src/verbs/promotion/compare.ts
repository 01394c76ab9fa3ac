import type { Client, EnvCliError, Environment, Variable } from '@env-cli/client';
import { type CellRelation, compareLinkedRow, compareStages } from '@env-cli/editing';

import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { columnsOf, printData, printMessage } from '../../output/io.ts';
import { cell, formatTable } from '../../output/table.ts';
import { formatCount, formatValue, oneLine } from '../../output/text.ts';

export interface CompareFlags {
  readonly all?: boolean;
  readonly check?: boolean;
}

const environmentsMax = 16;
const valueCharactersMin = 24;

/** `env-cli compare ENVIRONMENT…`. */
export async function compare(invocation: Invocation, given: readonly string[], flags: CompareFlags): Promise<void> {
  const { io, style } = invocation;
  const environments = await withClient(invocation, async (client) =>
    readAll(invocation, client, await namesOf(invocation, client, given)),
  );
  const names = environments.map(({ name }) => name);
  const columns = environments.map(({ variables }) => new Map(variables.map((variable) => [variable.name, variable])));
  const all = [...new Set(columns.flatMap((column) => [...column.keys()]))].toSorted().map((name) => {
    const variables = columns.map((column) => column.get(name));
    return {
      name,
      variables,
      ...compareLinkedRow(
        environments.map(({ name: environment, links, home = '' }, at) => ({
          name: environment,
          parents: links?.parents ?? [],
          variable: variables[at] && { ...variables[at], home },
        })),
      ),
    };
  });
  const groups = {
    missing: all.filter((row) => row.isMissing),
    different: all.filter((row) => row.isDifferent),
    reused: all.filter((row) => row.reusesSecret),
    notCompared: all.filter(({ cells }) => cells.some(({ kind }) => kind === 'not-compared')),
  };
  const notable = new Set(Object.values(groups).flat());
  const rows = all.filter((row) => flags.all === true || notable.has(row));
  const data = {
    environments: names,
    ...Object.fromEntries(Object.entries(groups).map(([title, group]) => [title, group.map(({ name }) => name)])),
    variables: rows.map(({ name, variables }) => ({ name, states: variables.map((variable) => variable ?? null) })),
  };
  if (!(await printAsData(invocation, data))) {
    const lineWidth = columnsOf(io.stdout);
    const nameWidth = rows.reduce((widest, { name }) => Math.max(widest, name.length), 0);
    const valueMax =
      lineWidth === null ? undefined : Math.max(valueCharactersMin, Math.floor((lineWidth - nameWidth) / names.length) - 2);
    const cellOf = (variable: Variable | undefined, relation: CellRelation): string => {
      if (variable === undefined) return relation.kind === 'missing' ? style.yellow('(missing)') : style.dim('(not set)');
      if (relation.kind === 'reused-secret') return style.yellow(`(secret of ${names[relation.column]})`);
      if (relation.kind === 'not-compared') return style.dim('(secret, not compared)');
      return variable.value === '' ? style.dim('(empty)') : formatValue(variable, style, valueMax);
    };
    const lines = rows.map(({ name, variables, cells }) => [
      cell(name),
      ...cells.map((relation, at) => cellOf(variables[at], relation)),
    ]);
    if (rows.length > 0)
      await printData(
        io,
        formatTable(
          ['NAME', ...names].map((title) => ({ title })),
          lines,
          invocation,
        ),
      );
    const unknown = groups.notCompared.length === 0 ? '' : `, ${groups.notCompared.length} not compared`;
    await printMessage(
      io,
      `${formatCount(all.length, 'variable')}: ${groups.missing.length} missing, ${groups.different.length} different, ${formatCount(groups.reused.length, 'reused secret')}${unknown}.`,
    );
  }
  if (flags.check === true && groups.missing.length + groups.reused.length > 0)
    throw refusedError('a variable is missing, or a secret is reused.');
}

async function namesOf(invocation: Invocation, { environments }: Client, given: readonly string[]): Promise<string[]> {
  const inFolder = async (prefix: string): Promise<string[]> => {
    const found: string[] = [];
    for await (const { name } of environments.list({
      ...readOptions(invocation, 'masked'),
      prefix,
      delimiter: '/',
      namesOnly: true,
    })) {
      if (found.push(name) > environmentsMax) break;
    }
    if (found.length === 0)
      throw new CliError(
        exitCodes.notFound,
        `there is no environment directly in ${oneLine(prefix)}. To see all names, run 'env-cli list'.`,
      );
    return found.toSorted(compareStages);
  };
  const names = new Set<string>();
  for (const each of given) {
    for (const name of each.endsWith('/') ? await inFolder(each) : [each]) names.add(name);
    if (names.size > environmentsMax)
      throw usageError(`compare shows at most ${environmentsMax} environments. Name those that you need`);
  }
  if (names.size < 2)
    throw usageError('compare needs at least two environments, or a folder that contains them, such as payments/');
  return [...names];
}

/** Reads one state, unless the environments have different homes. */
async function readAll(invocation: Invocation, client: Client, names: readonly string[]): Promise<readonly Environment[]> {
  const options = readOptions(invocation, 'masked');
  try {
    const { environments, missing } = await client.environments.batchGet(names, { ...options, home: false });
    if (missing.length === 0) return environments;
  } catch (error) {
    if ((error as EnvCliError).reason !== 'NOT_HOME') throw error;
  }
  // A single read also gives the usual error for a missing environment.
  const environments: Environment[] = [];
  for (const environment of names) {
    invocation.attempt = { environment, atRevision: invocation.settings.revision };
    environments.push((await client.environments.get(environment, options)).environment);
  }
  return environments;
}
