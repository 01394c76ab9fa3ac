import { TargetError, type TargetLimits } from '@env-cli/outbox';
import {
  FlatNames,
  type FlatNameRules,
  flatPrefixOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type StoreRules,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { type GooglePlace, projectUnknown } from '../google-target.ts';
import { callMsMax } from '../stores.ts';
import { runtimeConfigOptions } from '../target-options.ts';

const provider = 'gcp-runtime-config';

/** Configs of Runtime Config, one for each environment. */
export interface RuntimeConfigTarget extends GooglePlace, ObjectTarget {
  readonly names: FlatNames;
  readonly prefix: string;
}

const nameRules: FlatNameRules = {
  fold: (name) => name.replaceAll(/[/._]/g, '-'),
  templates: { 'per-variable': '{environment}--{variable}', blob: '{environment}' },
};

/** Values have less than 4,096 bytes (Variable in google/cloud/runtimeconfig/v1beta1/resources.proto). */
const valueBytesMax = 4_095;

/** The rules in resources.proto. Google also accepts `_` in the names of variables, as its own tools write them. */
export const runtimeConfigRules: StoreRules = {
  nameProblem: (name) => {
    if (/^[A-Za-z]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/.test(name)) return null;
    return `${name} cannot be the name of a config: it must have at most 63 letters, digits and -, start with a letter, and not end with -`;
  },
  valueProblem: () => null,
  variableProblem: (name, bytes, secret) => {
    if (secret)
      return 'it is a secret, and everyone with roles/viewer can read Runtime Config: use a mirror to Secret Manager for this environment. Any earlier plain value stays exposed there';
    if (!/^[A-Za-z0-9][A-Za-z0-9_.-]{0,254}$/.test(name)) return 'its name must have at most 255 letters, digits and _.-';
    if (bytes.length <= valueBytesMax) return null;
    return `the value has ${bytes.length} bytes, and Runtime Config accepts at most ${valueBytesMax}: use Parameter Manager`;
  },
  attributes: () => '',
};

/** 90 % of the published rates for each project: 6,000 reads and 1,200 writes per minute (cloud.google.com/deployment-manager/pricing-and-quotas). */
export function runtimeConfigLimits({ project }: RuntimeConfigTarget): TargetLimits {
  return {
    callMsMax,
    callsPerSecond: 90,
    callsBurst: 90,
    meters: { write: { callsPerSecond: 18, callsBurst: 18 } },
    quota: `${provider}/${project}`,
    deliveriesMax: 16,
    perMember: false,
  };
}

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function runtimeConfigDefinition(values: Readonly<Record<string, string>>): TargetDefinition {
  const { project = '' } = values;
  if (project === '') throw projectUnknown();
  const { prefix, segments } = flatPrefixOf(values['prefix'] ?? '', nameRules.fold);
  const options = storedOptionsOf(provider, runtimeConfigOptions, { ...values, prefix });
  runtimeConfigTargetOf({ provider, options });
  return { provider, targetKey: [provider, project, ...segments].join('/'), options, layout: 'blob' };
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function runtimeConfigTargetOf(definition: Pick<TargetDefinition, 'provider' | 'options'>): RuntimeConfigTarget {
  if (definition.provider !== provider) throw new TargetError('refused', `${definition.provider} is not ${provider}`);
  const values = optionValuesOf(provider, runtimeConfigOptions, definition.options);
  return {
    project: values['project']!,
    location: '',
    serviceAccount: values['service_account']!,
    prefix: values['prefix']!,
    names: new FlatNames(values['prefix']!, values['name_template']!, 'blob', nameRules),
    layout: 'blob',
    emptyValues: 'refuse',
    emptyReplacement: '',
    unfitValues: 'refuse',
  };
}
