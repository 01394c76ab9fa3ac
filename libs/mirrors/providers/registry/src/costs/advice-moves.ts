/** Changes that move values to a second mirror. The old objects are deleted only after the programs have changed. */
import { awsDefinition, awsSsm } from '@env-cli/provider-aws';
import { optionOf, type TargetDefinition } from '@env-cli/provider-common';
import { formatCount } from '@env-cli/support';

import { candidatesOf, commandOf, creationCommandsOf, freeNameOf, providerOf, waitCommandOf } from './advice-commands.ts';
import { type AdvisedMirror, type AdvisedStore, type Proposal, standardParametersMax } from './advice-store.ts';
import { type CostInput, type InventoryObject, unlistedObjectOf } from './inventory.ts';
import { pricedTargetOf } from './priced-target.ts';

/** The stores that charge for each secret: the separator of their prefixes, and the maximum length of a name. */
const chargedStores: Readonly<Record<string, { readonly separator: string; readonly nameLengthMax: number }>> = {
  'aws-secrets-manager': { separator: '/', nameLengthMax: 512 },
  'gcp-secret-manager': { separator: '-', nameLengthMax: 255 },
};
/** Limits of the name of a parameter. Its ARN has at most 1,011 characters. */
const parameterName = { levelsMax: 15, lengthMax: 940 } as const;
/** The options of a mirror to Secrets Manager that its second mirror keeps. */
const sharedOptions = /^(account|region|role_arn|external_id|session_name|empty_values|empty_replacement|unfit_values)$/;

export function oneObjectPerEnvironment(store: AdvisedStore, mirror: AdvisedMirror): Proposal | null {
  const { input } = store;
  const name = freeNameOf(store, mirror, 'json');
  const target = blobTargetOf(store);
  // A skipped value could be too large for a blob. Workloads refer to single secrets.
  if (name === undefined || target === undefined || mirror.isReferenced || optionOf(target)('unfit_values') === 'skip')
    return null;
  const { separator, nameLengthMax } = chargedStores[target.provider]!;
  const prefix = optionOf(target)('prefix');
  const delivered = input.objects.filter(({ owner }) => owner === 'mirror');
  const blobs = [...Map.groupBy(delivered, ({ environment }) => environment!)].map(([environment, objects]) => {
    const variables = objects.flatMap((object) => object.variables);
    const key = `${prefix}${separator === '/' ? environment : environment.replaceAll(/[/.]/g, '-')}`;
    return unlistedObjectOf(input.target, { key, environment, variables, bytes: jsonBytesMax(variables) });
  });
  const bytesMax = providerOf(target).store!.valueBytesMax!;
  const fits = blobs.every(({ key, bytes }) => key.length <= nameLengthMax && bytes! <= bytesMax);
  if (!fits || new Set(blobs.map(({ key }) => key)).size < blobs.length) return null;
  // An environment without variables has no secret now, but gets a blob.
  const empty = Array.from({ length: Math.max(0, (input.environmentCount ?? 0) - blobs.length) }, (_, at) =>
    unlistedObjectOf(input.target, { key: String(at), environment: String(at), variables: [], bytes: 2 }),
  );
  const staying = input.objects.filter(({ owner, isAdopted }) => owner !== 'mirror' || isAdopted);
  if (input.objects.length - staying.length <= blobs.length) return null;
  return {
    kind: 'layout',
    subject: formatCount(delivered.length, 'secret'),
    change: 'use --layout blob, which stores an environment as one JSON object',
    effort: [
      `Programs must read the secret of their environment, such as ${blobs[0]?.key}, and parse its JSON.`,
      `They and the members need permissions for the prefix ${prefix}, and can then read all variables of an environment.`,
      ...stayingNote(staying),
      ...originNote(store, mirror, delivered),
    ],
    isUncertain: delivered.some(({ mayBeAdopted }) => mayBeAdopted),
    after: [{ ...input, target: pricedTargetOf(target), objects: [...blobs, ...empty] }, withoutMirror(input, staying)],
    commands: creationCommandsOf(store, { ...mirror, name }, target),
    lastCommands: [commandOf(store, 'mirror', 'delete', mirror.name)],
  };
}

/** Only AWS has a store for plain values with a known and lower price. References of workloads name only secrets, so they stay valid. */
export function plainValuesToParameters(store: AdvisedStore, mirror: AdvisedMirror): Proposal | null {
  const { input } = store;
  const name = freeNameOf(store, mirror, 'plain');
  const target = parameterTargetOf(store);
  if (name === undefined || target === undefined) return null;
  const prefix = optionOf(target)('prefix');
  const plain = input.objects.filter(isPlain);
  const parameters = plain.map(({ environment, variables, bytes }) =>
    unlistedObjectOf(pricedTargetOf(target), {
      key: `${prefix}${environment}/${variables[0]!.name}`,
      environment,
      variables,
      bytes,
    }),
  );
  if (parameters.length > standardParametersMax || !parameters.every(fitsParameter)) return null;
  const staying = plain.filter(({ isAdopted }) => isAdopted);
  if (staying.length === plain.length) return null;
  const update = (...words: string[]) => commandOf(store, 'mirror', 'update', mirror.name, ...words);
  const brake = String(mirror.deleteShareMaxPercent);
  // Such a mirror must not begin to deliver secrets.
  const isReplaced = mirror.variables === 'plain';
  const rest = input.objects.filter((object) => !isPlain(object));
  return {
    kind: 'plain-values',
    subject: formatCount(plain.length, 'plain value'),
    change: 'keep only secrets in Secrets Manager, and the other variables in Parameter Store',
    effort: [
      `Programs must read these variables from unencrypted parameters, such as ${parameters[0]?.key}.`,
      'They and the members need permissions for Parameter Store.',
      ...stayingNote(staying),
      ...originNote(store, mirror, plain),
    ],
    after: [
      isReplaced ? withoutMirror(input, rest) : { ...input, objects: rest },
      { target: pricedTargetOf(target), objects: parameters, scanIntervalMs: input.scanIntervalMs },
      withoutMirror(input, staying),
    ],
    // The account can have other parameters.
    isUncertain: true,
    commands: creationCommandsOf(store, { ...mirror, name, variables: 'plain' }, target),
    lastCommands: isReplaced
      ? [commandOf(store, 'mirror', 'delete', mirror.name)]
      : [
          update('--variables', 'secret', ...(brake === '100' ? [] : ['--delete-brake', '100'])),
          waitCommandOf(store, mirror.name),
          ...(brake === '100' ? [] : [update('--delete-brake', brake)]),
        ],
  };
}

/** The target beside that of a mirror. A longer prefix would be inside of it, so the first segment differs. */
function blobTargetOf({ target, isTargetFree }: AdvisedStore): TargetDefinition | undefined {
  const separator = chargedStores[target.provider]?.separator;
  if (separator === undefined) return undefined;
  // A key starts with the provider, the account or project, and the region.
  const segments = target.targetKey.split('/');
  const options = target.options.filter(({ key }) => key !== 'prefix' && key !== 'name_template');
  return candidatesOf('json')
    .map((first) => ({
      provider: target.provider,
      targetKey: segments.toSpliced(3, 0, first).join('/'),
      options: [...options, { key: 'prefix', value: `${first}${separator}${optionOf(target)('prefix')}` }],
      layout: 'blob' as const,
    }))
    .find(({ targetKey }) => isTargetFree(targetKey));
}

function parameterTargetOf({ target, isTargetFree }: AdvisedStore): TargetDefinition | undefined {
  if (target.provider !== 'aws-secrets-manager') return undefined;
  const values = Object.fromEntries(target.options.flatMap(({ key, value }) => (sharedOptions.test(key) ? [[key, value]] : [])));
  const same = optionOf(target)('prefix');
  return [...(/^(?!aws|ssm)[\w./-]+$/i.test(same) ? [same] : []), ...candidatesOf('plain')]
    .map((prefix) => awsDefinition('aws-ssm', 'per-variable', { ...values, prefix, encryption: 'secrets' }))
    .find(({ targetKey }) => isTargetFree(targetKey));
}

function fitsParameter({ key, bytes, variables }: InventoryObject): boolean {
  const fitsName = key.length <= parameterName.lengthMax && key.split('/').length - 1 <= parameterName.levelsMax;
  return fitsName && (bytes ?? Infinity) <= awsSsm.store.valueBytesMax && !variables[0]!.hasBraces;
}

/** An upper bound of the size of one JSON object. JSON needs at most six bytes for one, as in `\u0000`. */
function jsonBytesMax(variables: InventoryObject['variables']): number {
  return variables.reduce((sum, { name, valueBytes }) => sum + name.length + 6 * valueBytes + '"":"",'.length, 2);
}

/** Objects that stay in the store still cost money. */
function withoutMirror({ target }: CostInput, objects: readonly InventoryObject[]): CostInput {
  return { target, objects, scanIntervalMs: null };
}

function stayingNote({ length }: readonly InventoryObject[]): readonly string[] {
  return length === 0
    ? []
    : [`The saving excludes ${formatCount(length, 'adopted or withdrawn secret')}, which the mirror does not delete.`];
}

/** Only a call for each secret would show whether a mirror of 0.5.0 has adopted it. */
function originNote(store: AdvisedStore, { name }: AdvisedMirror, objects: readonly InventoryObject[]): readonly string[] {
  const { length } = objects.filter(({ mayBeAdopted }) => mayBeAdopted);
  if (length === 0) return [];
  return [
    `The saving assumes that the mirror created ${formatCount(length, 'secret')} with a stamp of 0.5.0.`,
    `Adopted ones stay, and '${commandOf(store, 'mirror', 'delete', name, '--dry-run')}' counts them as released.`,
  ];
}

function isPlain({ owner, variables }: InventoryObject): boolean {
  return owner === 'mirror' && variables[0]?.secret === false;
}
