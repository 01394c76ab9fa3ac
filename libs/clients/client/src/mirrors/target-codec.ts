import { type DescField, type MessageInitShape } from '@bufbuild/protobuf';
import {
  MirrorTargetSchema,
  type MirrorTarget as WireTarget,
  type PropertyValue,
  propertyValueOf,
  targetInitOf,
  targetPropertiesOf,
} from '@env-cli/wire';

import { EnvCliError } from '../errors/error.ts';
import type { MirrorTarget } from './mirror-target.ts';

type WireProvider = NonNullable<MessageInitShape<typeof MirrorTargetSchema>['provider']>;

/** The defaults of the cluster, for a response without the field. */
const defaultsMs: Readonly<Record<string, number>> = {
  writeIntervalMs: 600_000,
  rolloutTimeoutMs: 600_000,
  restartIntervalMs: 60_000,
};

/** Converts a target for a request. */
export function wireTarget(target: MirrorTarget): WireProvider {
  if (target.provider === 'generic') return { case: 'generic', value: { kind: target.kind, options: { ...target.options } } };
  const field = MirrorTargetSchema.fields.find((each) => providerOf(each) === target.provider);
  if (field === undefined) return { case: undefined };
  if (target.provider === 'aws-secrets-manager') checkWriteInterval(target.writeIntervalMs);
  // A parameter always contains a whole environment.
  const options: Readonly<Record<string, PropertyValue | undefined>> =
    target.provider === 'gcp-parameter-manager' ? { ...target, layout: 'blob' } : { ...target };
  return { case: field.localName, value: targetInitOf(field.message!, ({ name }) => options[name]) } as WireProvider;
}

/** Converts the target of a response. The result has all options that have a value. */
export function targetOf(target: WireTarget | undefined): MirrorTarget {
  const provider = target?.provider;
  if (provider?.case === undefined) return { provider: 'unknown' };
  if (provider.case === 'generic')
    return { provider: 'generic', kind: provider.value.kind, options: { ...provider.value.options } };
  const field = MirrorTargetSchema.field[provider.case];
  const options = targetPropertiesOf(field.message!).map((property) => [
    property.name,
    propertyValueOf(provider.value, property) ?? defaultsMs[property.name],
  ]);
  return {
    provider: providerOf(field),
    ...Object.fromEntries(options.filter(([, value]) => value !== undefined)),
  } as MirrorTarget;
}

/** The field `aws_ssm` has the target of the provider `aws-ssm`. */
function providerOf({ name }: DescField): string {
  return name.replaceAll('_', '-');
}

function checkWriteInterval(intervalMs: number = 0): void {
  if (Number.isSafeInteger(intervalMs) && intervalMs >= 0) return;
  throw new EnvCliError({
    reason: 'INVALID_FIELD',
    message: `writeIntervalMs must be an integer of 0 or more, not ${intervalMs}`,
  });
}
