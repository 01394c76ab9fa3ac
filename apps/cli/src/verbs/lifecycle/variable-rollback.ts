import type { Condition, Environment, View } from '@env-cli/client';
import { planVariableRollback, rotatedProblem } from '@env-cli/editing';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { writeModeOf } from '../../writing/mirror-wait.ts';
import { readRotated, type RotatedFlags } from '../../writing/rotated-values.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { revisionConditions, type WriteFlags } from '../../writing/write.ts';
import { confirmWithNotes } from './linked-write.ts';

/** `env-cli rollback ENVIRONMENT REVISION NAME…`. */
export async function rollbackVariables(
  invocation: Invocation,
  environment: string,
  revision: number,
  given: readonly string[],
  flags: WriteFlags & RotatedFlags,
): Promise<void> {
  assertOnlyNames('rollback', given);
  const names = [...new Set(given)];
  await withClient(invocation, async (client) => {
    const { environments } = client;
    // Other variables of that revision can be redacted, and are no concern of this write.
    const read = async (at: number, view: View = 'masked', variables = names): Promise<Environment> => {
      invocation.attempt = { environment, atRevision: at, variables };
      return (await environments.get(environment, { revision: at, view, variables, home: false })).environment;
    };
    const present = await read(0);
    const masked = await read(revision);
    const unknown = names.find((name) => ![...present.variables, ...masked.variables].some((each) => each.name === name));
    if (unknown !== undefined)
      throw new CliError(exitCodes.notFound, `${environment} has no variable ${unknown}, and had none at revision ${revision}.`);
    const rotated = (await readRotated(environments, environment, revision, flags)).filter(({ name }) => names.includes(name));
    if (rotated.length > 0)
      throw refusedError(
        `nothing was changed in ${environment}. ${rotatedProblem(rotated, revision)}. ` +
          'Omit the rotated variables. If you know that the earlier login works, add --include-rotated.',
      );
    const own = masked.variables.filter(({ origin }) => origin === undefined);
    const secrets = own.filter(({ value }) => value === null).map(({ name }) => name);
    const revealed = secrets.length === 0 ? [] : (await read(revision, 'full', secrets)).variables;
    const past = [...own.filter(({ value }) => value !== null), ...revealed];
    const pins = names.map((variable): Condition => {
      const changed = present.variables.find(({ name }) => name === variable)?.modifyRevision ?? 0;
      return { kind: 'variable-at-revision', environment, variable, revision: changed };
    });
    invocation.attempt = { environment, ifRevision: flags.ifRevision };
    const write = {
      operations: planVariableRollback(names, present, past),
      conditions: [...revisionConditions(environment, flags), ...pins],
      options: { reason: flags.reason ?? `rollback to revision ${revision}`, ...writeModeOf({ ...flags, returns: 'restore' }) },
    };
    const { response } = await sendWrite(invocation, client, write, flags);
    const notes = [
      ...revealed
        .filter(({ valueHash }) => valueHash === '')
        .map(({ name }) => `${name} was plain at revision ${revision}, and stays a secret. Earlier readers may know this value.`),
      ...masked.variables
        .filter(({ origin, template }) => origin ?? template)
        .map(({ name }) => `${name} follows its present sources, so its value can differ from revision ${revision}.`),
    ];
    const sentence = `${environment} has ${names.join(', ')} as at revision ${revision}. Its new revision is ${writtenRevision(response)}`;
    await confirmWithNotes(invocation, response, flags, sentence, notes);
  });
}
