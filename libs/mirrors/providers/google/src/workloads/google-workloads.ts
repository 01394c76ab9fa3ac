import type { MirrorDefinition } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';
import {
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
  type WorkloadTarget,
  workloadTargetOf,
} from '@env-cli/provider-common';

import { type GooglePlace, projectUnknown } from '../google-target.ts';
import { type GoogleWorkloads, workloadTargetOptions } from '../target-options.ts';

/** The workloads of a mirror to Cloud Run or Cloud Functions. */
export interface GoogleWorkloadTarget extends GooglePlace, WorkloadTarget {
  /** The container that receives the variables. Empty: the one that receives requests. */
  readonly container: string;
  /** The entries of `names`, spelled as names of services. */
  readonly serviceNames: WorkloadTarget['names'];
}

/** The name of a service consists of lower-case letters, digits and `-`. That of a function can also have upper-case letters and `_`. */
export const serviceNameOf = (name: string): string => name.toLowerCase().replaceAll(/[/._]/g, '-');

/** Cloud Run, which also runs functions, reads only global secrets (documentation "Configure secrets for services", Limitations). */
function secretsProblem({ provider, options }: MirrorDefinition): string | null {
  if (provider !== 'gcp-secret-manager' || !options.some(({ key }) => key === 'location')) return null;
  return 'writes regional secrets, which Cloud Run cannot read: use a mirror with --replica-locations instead of --location';
}

function isGoogleWorkloads(provider: string): provider is GoogleWorkloads {
  return Object.hasOwn(workloadTargetOptions, provider);
}

/**
 * Creates a definition. Mirrors to the same region overlap if their name templates are equal and they do not name different containers. Throws
 * {@link TargetError} (`refused`) for invalid options.
 */
export function workloadDefinition(provider: GoogleWorkloads, values: Readonly<Record<string, string>>): TargetDefinition {
  if ((values['project'] ?? '') === '') throw projectUnknown();
  const allOptions = workloadTargetOptions[provider];
  const options = storedOptionsOf(provider, allOptions, values);
  const given = optionValuesOf(provider, allOptions, options);
  const place = [given['project']!, given['location']!, encodeURIComponent(given['name_template']!)];
  const container = given['container'] ?? '';
  const targetKey = [provider, ...place, ...(container === '' ? [] : [container])].join('/');
  workloadsOf({ provider, options });
  return { provider, targetKey, options, layout: 'blob' };
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function workloadsOf({ provider, options }: Pick<MirrorDefinition, 'provider' | 'options'>): GoogleWorkloadTarget {
  if (!isGoogleWorkloads(provider)) throw new TargetError('refused', `${provider} is not a provider of Google Cloud`);
  const values = optionValuesOf(provider, workloadTargetOptions[provider], options);
  const withoutDots = { ...values, name_template: values['name_template']!.replaceAll('.', '-') };
  return {
    serviceNames: workloadTargetOf(values, serviceNameOf).names,
    ...workloadTargetOf(withoutDots, serviceNameOf, { keepsLiterals: provider === 'gcp-functions' }),
    secretsProblem,
    project: values['project']!,
    location: values['location']!,
    serviceAccount: values['service_account']!,
    container: values['container'] ?? '',
  };
}
