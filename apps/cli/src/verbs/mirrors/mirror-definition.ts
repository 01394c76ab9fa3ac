import type {
  Client,
  DriftPolicy,
  Mirror,
  MirrorChange,
  MirrorDefinition,
  MirrorForecast,
  VariableChoice,
  WithdrawalPolicy,
} from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { confirm, type ConfirmFlags, hasUser, withNamespace } from '../../arguments/confirm.ts';
import { requireFilled } from '../../arguments/filled-argument.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { formatForecast, readForecast } from '../../mirrors/forecast.ts';
import {
  definitionWarnings,
  downgrades,
  interruptsDowngrade,
  replacesValues,
  type Redefinition,
} from '../../mirrors/mirror-warnings.ts';
import { changesTarget, type TargetFlags } from '../../mirrors/target-options.ts';
import { formatTarget, updatedTargetOf } from '../../mirrors/target.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { printWarnings, readForWarning } from '../../output/warnings.ts';
import { targetWithDefault } from './default-provider.ts';
import { awaitPendingWork } from './pending-work.ts';

export interface MirrorFlags extends TargetFlags, ConfirmFlags {
  readonly scope?: string;
  /** False removes the filter. */
  readonly prefix?: string | false;
  readonly selector?: string | false;
  readonly withdrawal?: WithdrawalPolicy;
  readonly drift?: DriftPolicy;
  readonly deleteBrake?: number;
  /** In milliseconds. 0 selects the default. */
  readonly scanInterval?: number;
  readonly variables?: VariableChoice;
  readonly copies?: boolean;
  readonly adoptManaged?: boolean;
  readonly encryptAdopted?: boolean;
  readonly dryRun?: boolean;
  /** Only for `create`. */
  readonly followHome?: true;
  /** Only for `update`: the caller becomes the owner, even without another change. */
  readonly own?: true;
}

/** `effect` says what another choice of variables does, as a phrase after the mirror. */
type DefinitionChange = Exclude<MirrorChange, { readonly kind: 'delete' }> & Redefinition & { readonly effect?: string | null };

/** A deleted parameter returns after 30 s, and a new leader first waits for 15 s. */
const parameterReturnMsMax = 60_000;

/** `env-cli mirror create NAME` with `--to KIND`, or a flag such as `--aws-ssm`. */
export async function create(invocation: Invocation, name: string, flags: MirrorFlags): Promise<void> {
  const changes = changesOf(flags);
  const target = await targetWithDefault(invocation, flags);
  const change = { kind: 'create', definition: { ...changes, name, target }, current: null } as const;
  await withClient(invocation, (client) =>
    (flags.dryRun ? preview : store)(invocation, client, () => Promise.resolve(change), flags),
  );
}

/** `env-cli mirror update NAME`. Changes only the properties that have a flag. */
export async function update(invocation: Invocation, name: string, flags: MirrorFlags): Promise<void> {
  const changes = changesOf(flags);
  if (Object.keys(changes).length === 0 && !changesTarget(flags) && flags.own !== true) {
    throw usageError('there is nothing to change. Use at least one option, such as --scope, --selector, --drift or --own');
  }
  const changeOf = async (client: Client): Promise<DefinitionChange> => {
    const { mirrors } = await client.mirrors.list({ consistency: 'strong' });
    const found = mirrors.find((mirror) => mirror.name === name);
    if (found === undefined) {
      throw new CliError(exitCodes.notFound, `mirror ${name} does not exist. To list all mirrors, run 'env-cli mirror list'.`);
    }
    const adoption = changes.adoption && { adoption: { ...found.adoption, ...changes.adoption } };
    // The members keep these two, also if another client changes them meanwhile.
    const { scanIntervalMs: _interval, scope: _scope, variables, ...kept } = found;
    const selectsAll = flags.selector === false && (changes.scope ?? changes.prefix ?? found.prefix) === '';
    const definition = {
      ...kept,
      ...changes,
      ...(selectsAll && { scope: '/' }),
      ...adoption,
      target: updatedTargetOf(found, flags),
    };
    const effects = [
      effectOfChoice(variables ?? 'all', changes.variables),
      changes.drift === 'overwrite' && found.drift !== 'overwrite' && overwriteEffect,
      (flags['downgradeTier'] === true || (downgrades(definition) && !downgrades(found))) && downgradeEffect,
      keptVersionsOf(definition) < keptVersionsOf(found) && versionsEffect,
    ];
    return { kind: 'update', definition, current: found, effect: effects.filter(Boolean).join(', and ') || null };
  };
  await withClient(invocation, (client) => (flags.dryRun ? preview : store)(invocation, client, () => changeOf(client), flags));
}

const overwriteEffect = 'replaces values that other programs have changed, also a rotated password that the cluster lacks';
const downgradeEffect = 'deletes advanced parameters, and creates them again after 30 s or more';
const versionsEffect = 'destroys more of its old versions, also those that a program reads by their number';

/** 2 is the default. */
function keptVersionsOf({ target }: Pick<MirrorDefinition, 'target'>): number {
  return ('keepVersions' in target ? target.keepVersions : undefined) ?? 2;
}

function effectOfChoice(before: VariableChoice, after = before): string | null {
  if (after === before) return null;
  const nouns = { secret: 'secrets', plain: 'plain variables' } as const;
  const other = (choice: 'secret' | 'plain'): string => nouns[choice === 'secret' ? 'plain' : 'secret'];
  return [
    ...(before === 'all' ? [] : [`writes ${other(before)} to its target`]),
    ...(after === 'all' ? [] : [`no longer delivers ${other(after)}`]),
  ].join(', and ');
}

/** Further lines about the secrets that a target keeps after a change to plain variables. */
function remainingSecretsOf(
  { variables, paused }: MirrorDefinition & { readonly paused?: boolean },
  forecast: MirrorForecast,
): string {
  if (variables !== 'plain') return '';
  const mayRelease = forecast.objects.release > 0 || !forecast.done || forecast.problem !== '';
  return [
    ...(paused ? ['The mirror is paused, so its target keeps all secrets until you resume it.'] : []),
    ...(mayRelease ? ['An adopted object keeps its secret: delete the object in the store.'] : []),
    'A store can keep earlier versions, so replace the secrets that it must not have.',
  ]
    .map((line) => `\n${line}`)
    .join('');
}

/** The forecast comes first, because the mirror starts to deliver at once. */
async function store(
  invocation: Invocation,
  client: Client,
  changeOf: () => Promise<DefinitionChange>,
  { yes = false }: ConfirmFlags,
): Promise<void> {
  const canAsk = !yes && hasUser(invocation.io);
  const { effect, current: _current, ...planned } = await changeOf();
  // The notes of the forecast name the values that the question is about.
  const mayReplace = replacesValues(planned.definition);
  const purpose = canAsk && (effect || mayReplace) ? 'question' : 'change';
  const { forecast, error } = await readForecast(invocation, client, planned, purpose);
  const remains = effect ? remainingSecretsOf(planned.definition, forecast) : '';
  // The change and its preview would get the same refusal.
  const isRefused = error?.code === 'INVALID_ARGUMENT' || error?.code === 'PERMISSION_DENIED';
  const previewed = isRefused
    ? null
    : await readForWarning(invocation, 'the effects of the mirror', (options) =>
        client.mirrors.preview(planned.definition, options),
      );
  const warnings = previewed ? definitionWarnings(previewed) : [];
  const asks = canAsk && effect != null;
  if (asks) {
    if (isRefused) throw error;
    const subject = withNamespace(invocation, planned.definition.name);
    await printMessage(
      invocation.io,
      `After this change, the mirror ${subject} ${effect}.\n${formatForecast(forecast)}${remains}`,
    );
  }
  const confirms = canAsk && previewed?.warnings?.some(({ needsConfirmation }) => needsConfirmation) === true;
  const showsEarly = !asks && confirms && mayReplace;
  if (showsEarly) await printMessage(invocation.io, formatForecast(forecast));
  // The warnings come before the write, which can take effect although its response is lost.
  await printWarnings(invocation.io, warnings);
  if (asks || confirms) await confirm(invocation.io, 'Continue?');
  // An update replaces the whole definition, which another client can have changed during the forecast.
  const change = await changeOf();
  const response = await client.mirrors[change.kind](change.definition);
  if (interruptsDowngrade(change)) await awaitParameters(invocation, client, change.definition.name);
  if (await printAsData(invocation, { ...response, forecast })) {
    if (effect && !asks) await printMessage(invocation.io, `From now on, the mirror ${effect}.${remains}`);
    return;
  }
  const { mirror } = response;
  const { name } = change.definition;
  const isNew = change.kind === 'create';
  const writes = mirror.standby
    ? `will write to ${formatTarget(mirror)} when this region is the home`
    : `now writes to ${formatTarget(mirror)}`;
  const lines = [
    `Mirror ${name} ${isNew ? writes : 'was changed'}.${otherRegionsHint(mirror)}`,
    ...(asks || showsEarly ? [] : [...(effect ? [`From now on, it ${effect}.`] : []), `${formatForecast(forecast)}${remains}`]),
    ...(isNew ? [`To check its permissions, run 'env-cli mirror test ${shellWord(name)}'.`] : []),
  ];
  await printMessage(invocation.io, lines.join('\n'));
}

async function preview(invocation: Invocation, client: Client, changeOf: () => Promise<DefinitionChange>): Promise<void> {
  const { effect, current: _listed, ...change } = await changeOf();
  const { forecast, error } = await readForecast(invocation, client, change, 'dry-run');
  if (error !== null) throw error;
  const previewed = await client.mirrors.preview(change.definition);
  const { mirror } = previewed;
  await printWarnings(invocation.io, definitionWarnings(previewed));
  if (await printAsData(invocation, { dryRun: true, mirror, forecast })) return;
  const remains = effect ? remainingSecretsOf(change.definition, forecast) : '';
  const subject = `This would ${change.kind} the mirror ${mirror.name}, which writes to ${formatTarget(mirror)}.`;
  await printMessage(
    invocation.io,
    `${subject}${effect ? ` After that, it ${effect}.` : ''}\n${formatForecast(forecast)}${remains}\nNothing was changed.`,
  );
}

/** A script that pauses the mirror in its next line would otherwise leave only the copies of the deleted parameters. */
async function awaitParameters(invocation: Invocation, client: Client, name: string): Promise<void> {
  const { io, settings } = invocation;
  const totalMsMax = settings.origins.timeout.from === 'default' ? parameterReturnMsMax : settings.timeoutMs;
  await printMessage(io, `Waiting up to ${totalMsMax / 1000} s for the deleted parameters.`);
  const look = await readForWarning(invocation, 'the progress of the mirror', () =>
    awaitPendingWork(io, client, name, { totalMsMax }),
  );
  await printMessage(
    io,
    look !== null && look.behind.length + look.stuck.length === 0
      ? 'The mirror has delivered all parameters.'
      : `The mirror has not finished. To see the reason, run 'env-cli mirror status ${shellWord(name)}'.`,
  );
}

function otherRegionsHint({ regions, prefix, variables }: Mirror): string {
  if (regions !== 'follow-home') return '';
  const risk = variables === 'plain' ? ' A home without --variables plain would write the secrets to this target.' : '';
  return ` Run the same command in each region that can become the home of ${prefix}.${risk}`;
}

function changesOf(flags: MirrorFlags): Partial<Omit<MirrorDefinition, 'name' | 'target'>> {
  const {
    scope,
    prefix,
    selector,
    withdrawal,
    drift,
    deleteBrake: deleteBrakePercent,
    adoptManaged: managed,
    encryptAdopted: encrypt,
  } = flags;
  const adoption = { ...(managed !== undefined && { managed }), ...(encrypt !== undefined && { encrypt }) };
  requireFilled('--scope', scope, 'To mirror environments with any name, use --scope /');
  requireFilled('--prefix', prefix, 'To mirror environments with any name, use --scope /');
  requireFilled('--selector', selector, 'To mirror environments with any labels, use --no-selector');
  return {
    ...((scope !== undefined || prefix === false) && { scope: scope ?? '/', prefix: '' }),
    ...(prefix && { prefix, ...(flags.yes && !prefix.endsWith('/') && { confirmPrefix: true }) }),
    ...(selector === undefined ? {} : { selector: selector || '' }),
    ...(withdrawal === undefined ? {} : { withdrawal }),
    ...(drift === undefined ? {} : { drift }),
    ...(deleteBrakePercent === undefined ? {} : { deleteBrakePercent }),
    ...(flags.scanInterval === undefined ? {} : { scanIntervalMs: flags.scanInterval }),
    ...(flags.variables && { variables: flags.variables }),
    ...(flags.copies === undefined ? {} : { regions: flags.copies ? 'copies' : 'home' }),
    ...(Object.keys(adoption).length > 0 && { adoption }),
    ...(flags.followHome && { regions: 'follow-home' }),
  };
}
