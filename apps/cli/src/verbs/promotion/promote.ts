import type { Client, Condition, Environment, Operation, Updates, Variable } from '@env-cli/client';
import { planPromotion, planSelection, type PromotionStep, promotionWrite } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { variableLine } from '../../writing/change-lines.ts';
import { endDryRun, printPreview } from '../../writing/dry-run.ts';
import type { EmptyFlags } from '../../writing/empty-values.ts';
import { endWrite, writeModeOf } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { printSubmission, submits } from '../../writing/submission.ts';
import type { WriteFlags } from '../../writing/write.ts';
import { haveSameParents, readTarget } from '../environments/copy.ts';
import { temporaryNamesOf } from '../requests/temporary-values.ts';
import { type LastPromotion, lastPromotion } from './last-promotion.ts';

export interface PromoteFlags extends WriteFlags, EmptyFlags {
  readonly create?: boolean;
}

interface Promotion {
  readonly source: string;
  readonly target: string;
  /** Empty for all variables. */
  readonly names: readonly string[];
}

interface Plan {
  readonly from: Environment;
  readonly to: Environment | null;
  /** Null for selected variables, whose promotion is not recorded. */
  readonly last: LastPromotion | null;
  readonly steps: readonly PromotionStep<Variable>[];
  /** The temporary values of the source. They stay like local variables. */
  readonly temporary: ReadonlySet<string>;
}

const reasonsToStay: Partial<Record<PromotionStep<Variable>['kind'], string>> = {
  secret: 'a secret',
  local: 'a local variable',
  reference: 'a reference to another environment',
  inherited: 'an inherited variable',
};

const temporaryMsMax = 30 * 86_400_000;
/** With more variables, a member pins the whole environment of a request. */
const pinnedVariablesMax = 256;

const byName = (environment: Environment | null): Map<string, Variable> =>
  new Map(environment?.variables.map((each) => [each.name, each]));

/** `env-cli promote SOURCE TARGET [NAME…]`. One write, on the condition that the target is as it was read. */
export async function promote(invocation: Invocation, promotion: Promotion, flags: PromoteFlags): Promise<void> {
  const { source, target, names } = promotion;
  assertOnlyNames('promote', names);
  if (source === target) throw usageError(`cannot promote ${oneLine(source)} to itself`);
  await withClient(invocation, async (client) => {
    const plan = await planOf(invocation, client, promotion, flags);
    const { from, to, steps } = plan;
    invocation.attempt = { environment: target, ifRevision: flags.ifRevision ?? to?.modifyRevision };
    const write = {
      operations: await operationsOf(target, plan),
      conditions: conditionsOf(promotion, to, flags),
      options: { reason: reasonOf(from, flags), ...writeModeOf(flags), ...(to?.home !== undefined && { home: to.home }) },
      guarded: to,
    };
    const { response } = await sendWrite(invocation, client, write, flags);
    if (submits(flags)) {
      // Standard output has only the request.
      if (invocation.output === 'table')
        await printPlan({ ...invocation, io: { ...invocation.io, stdout: invocation.io.stderr } }, target, plan, true);
      return await printSubmission(invocation, response);
    }
    if (
      !(await printAsData(invocation, {
        ...response,
        sourceRevision: from.modifyRevision,
        targetRevision: to?.modifyRevision ?? 0,
        steps: steps.map(({ name, kind }) => ({ name, kind })),
      }))
    ) {
      await printPreview(invocation, response);
      await printPlan(invocation, target, plan, response.changed && flags.dryRun !== true);
      if (flags.dryRun === true && response.changed && (from.home ?? to?.home) === undefined) {
        const pinned = `--revision ${from.modifyRevision} --if-revision ${to?.modifyRevision ?? 0}`;
        await printMessage(invocation.io, `To promote exactly these changes, add ${pinned}.`);
      }
      if (flags.dryRun === true) await endDryRun(invocation, response.changed);
      else
        await printMessage(
          invocation.io,
          response.changed ? `${target} is at revision ${writtenRevision(response)}.` : 'Nothing was changed.',
        );
    }
    await endWrite(invocation, response, flags);
  });
}

/** A request waits, so it must not depend on variables that it does not name. */
function conditionsOf({ target: environment, names }: Promotion, to: Environment | null, flags: PromoteFlags): Condition[] {
  const present = byName(to);
  const pinned = submits(flags) && to !== null && names.length <= pinnedVariablesMax ? [...new Set(names)] : [];
  const revisions = new Set([flags.ifRevision, pinned.length > 0 ? undefined : (to?.modifyRevision ?? 0)]);
  return [
    ...[...revisions].flatMap((revision): Condition[] =>
      revision === undefined ? [] : [{ kind: 'at-revision', environment, revision }],
    ),
    ...pinned.map((variable): Condition => ({
      kind: 'variable-at-revision',
      environment,
      variable,
      revision: present.get(variable)?.modifyRevision ?? 0,
    })),
  ];
}

/** The review of a request finds the source of its secrets in the reason. */
function reasonOf({ name, modifyRevision }: Environment, flags: PromoteFlags): string {
  const origin = `promotion of ${name} at revision ${modifyRevision}`;
  if (flags.reason === undefined) return origin;
  return submits(flags) ? `${origin}: ${flags.reason}` : flags.reason;
}

async function planOf(
  invocation: Invocation,
  client: Client,
  { source, target, names }: Promotion,
  flags: PromoteFlags,
): Promise<Plan> {
  const readSource = async (view: 'masked' | 'full'): Promise<Environment> =>
    (await client.environments.get(source, { ...readOptions(invocation, view), variables: names, consistency: 'strong' }))
      .environment;
  invocation.attempt = { environment: source, atRevision: invocation.settings.revision, variables: names };
  const masked = await readSource('masked');
  const from = names.length > 0 && masked.variables.some(({ secret }) => secret) ? await readSource('full') : masked;
  invocation.attempt = { environment: target, mayCreate: true };
  const to = await readTarget(() => client.environments.get(target, { consistency: 'strong' }), flags);
  const states = { source: byName(from), target: byName(to), sameParents: haveSameParents(from, to) };
  const unknown = names.filter((name) => !states.source.has(name) && !states.target.has(name));
  if (unknown.length > 0)
    throw new CliError(exitCodes.notFound, `neither ${source} nor ${target} has ${unknown.join(', ')}. Nothing was written.`);
  const { temporary, unknown: expiring } = await temporaryNamesOf(client, from);
  if (names.length > 0 && temporary.size > 0)
    throw refusedError(
      `${[...temporary].join(', ')} in ${source} is temporary, and would be permanent in ${target}. Set the value there, or wait for its end.`,
    );
  const doubtful = expiring.filter(({ expireTime }) => expireTime!.getTime() - invocation.io.now().getTime() <= temporaryMsMax);
  if (doubtful.length > 0)
    await printMessage(
      invocation.io,
      `This region cannot tell whether these values are temporary, so they count as permanent: ${doubtful.map(({ name }) => name).join(', ')}.`,
    );
  if (names.length > 0) return { from, to, temporary, last: null, steps: planSelection(states, names) };
  const last = await lastPromotion(client, from, to);
  const local = new Set([...(await localNames(client, [source, target])), ...temporary]);
  return { from, to, temporary, last, steps: planPromotion({ ...states, local, earlier: byName(last.earlier) }) };
}

async function localNames({ schemas }: Client, environments: readonly string[]): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  for (const environment of environments) {
    for await (const { variables } of schemas.list({ environment, consistency: 'strong' }))
      for (const [name, { local }] of Object.entries(variables)) if (local) names.add(name);
  }
  return names;
}

async function operationsOf(environment: string, { from, to, last, steps }: Plan): Promise<Operation[]> {
  const { unset, set } = await promotionWrite(steps, ({ name }) => {
    throw refusedError(`you have no access to the value of ${name} in ${from.name}. Nothing was written.`);
  });
  const variables = Object.fromEntries(
    set.map(({ name, ...update }): [string, Updates[string]] => {
      if ('template' in update) return [name, update];
      const { type, ...rest } = update;
      return [name, type === null ? { ...rest, removesType: true } : { ...rest, type }];
    }),
  );
  return [
    to === null ? { kind: 'create', environment } : { kind: 'unset', environment, names: unset },
    { kind: 'set', environment, variables },
    ...(last === null ? [] : [{ kind: 'label', environment, set: last.labels } as const]),
  ];
}

async function printPlan(
  { io, style, settings }: Invocation,
  target: string,
  { from, to, last, steps, temporary }: Plan,
  showsChanges: boolean,
): Promise<void> {
  const present = byName(to);
  const lines = steps.map((step) => {
    const { name, kind } = step;
    const before = present.get(name) ?? null;
    const usual = kind === 'own' && before?.origin !== undefined ? reasonsToStay.inherited : reasonsToStay[kind];
    const reason = kind === 'local' && temporary.has(name) ? 'a temporary value' : usual;
    if (reason !== undefined)
      return `${style.dim(`  ${name}: ${reason}, which stays ${before === null ? 'missing' : 'as it is'}`)}\n`;
    if (kind === 'own')
      return `${style.dim(`  ${name}: ${before === null ? `stays deleted in ${target}` : `keeps the own value of ${target}`}`)}\n`;
    const after = step.kind === 'set' ? step.variable : null;
    // A value that becomes a secret can be equal on both sides. A template has another result in the target.
    const shown = (side: Variable | null): Variable | null =>
      side && { ...side, value: after?.secret === true ? null : (side.template?.text ?? side.value) };
    return showsChanges ? variableLine({ name, before: shown(before), after: shown(after) }, style) : '';
  });
  await printData(io, lines.join(''));
  if (to !== null && last?.earlier === null)
    await printMessage(io, `No earlier promotion from ${from.name} is known, so only missing variables are added.`);
  if (steps.some(({ kind }) => !['set', 'delete', 'inherited'].includes(kind))) {
    const words = [from.name, target, 'NAME', ...(settings.namespace === 'default' ? [] : ['--namespace', settings.namespace])];
    await printMessage(io, `To promote a variable that stays, run 'env-cli promote ${words.map(shellWord).join(' ')}'.`);
  }
}
