import type { CallRate, PlainVariable, TargetLimits } from '@env-cli/outbox';
import type { WorkloadRules } from '@env-cli/provider-common';

import { callMsMax } from '../stores.ts';
import type { GoogleWorkloads } from '../target-options.ts';
import type { GoogleWorkloadTarget } from './google-workloads.ts';

/** The limits and rules of a platform. They need no call. */
interface WorkloadCapabilities {
  /** The rates for each project and region. Writes use the meter `write`. */
  readonly rates: { readonly read: CallRate; readonly write: CallRate };
  readonly rules: WorkloadRules;
}

/** 1,000 variables for each container (cloud.google.com/run/docs/configuring/services/environment-variables). One of them is the marker. */
const variablesMax = 999;
/** Maximum size of a name or a value in bytes (EnvVar in k8s.min.proto). */
const runBytesMax = 32_768;
/** Maximum size of all names and values of a function in bytes (…/run/docs/configuring/services/overview-environment-variables). */
const functionBytesMax = 32_768;

/** Names that Cloud Run sets itself (container runtime contract). It rejects a revision that contains one. */
const runNames = new Set(['PORT', 'K_SERVICE', 'K_REVISION', 'K_CONFIGURATION']);
/** Names that the runtime of functions sets too. */
const functionNames = new Set([...runNames, 'FUNCTION_TARGET', 'FUNCTION_SIGNATURE_TYPE']);

/** 90 % of the published rates. A function accepts one write per second, and a service three. */
const capabilities: Readonly<Record<GoogleWorkloads, WorkloadCapabilities>> = {
  // cloud.google.com/run/quotas: 3,000 reads and 180 writes per minute.
  'gcp-cloud-run': {
    rates: { read: { callsPerSecond: 45, callsBurst: 45 }, write: { callsPerSecond: 2.7, callsBurst: 3 } },
    rules: {
      // CreateServiceRequest.service_id in service.proto.
      workloadNameProblem: (name) => nameProblem(name, 'service', 49),
      variableProblem: (name, value) => {
        const reserved = reservedProblem(name, runNames);
        if (reserved !== null || value.length <= runBytesMax) return reserved;
        return `the value has ${value.length} bytes, and a variable of Cloud Run can have at most ${runBytesMax}: split it`;
      },
      totalProblem: (variables, markerBytes) => {
        if (variables.length > variablesMax) {
          return `it has ${variables.length} variables, and Cloud Run accepts ${variablesMax} with one for the mirror: split the environment`;
        }
        return markerBytes > runBytesMax ? 'the names of its variables are too long for Cloud Run: split the environment' : null;
      },
    },
  },
  // cloud.google.com/functions/quotas: 1,200 reads and 60 writes per minute.
  'gcp-functions': {
    rates: { read: { callsPerSecond: 18, callsBurst: 18 }, write: { callsPerSecond: 0.9, callsBurst: 1 } },
    rules: {
      // The rule of Google's console, quoted in firebase/firebase-tools#5695. The comment in functions.proto is older.
      workloadNameProblem: (name) => nameProblem(name, 'function', 63),
      variableProblem: (name) => reservedProblem(name, functionNames),
      totalProblem: (variables, markerBytes) => {
        const bytes = variables.reduce((sum, variable) => sum + bytesOf(variable), markerBytes);
        if (bytes <= functionBytesMax) return null;
        return `its names and values have ${bytes} bytes with the variable of the mirror, and a function can have at most ${functionBytesMax}: split the environment`;
      },
    },
  },
};

export function rulesOf(provider: GoogleWorkloads): WorkloadRules {
  return capabilities[provider].rules;
}

export function limitsOf(provider: GoogleWorkloads, { project, location }: GoogleWorkloadTarget): TargetLimits {
  const { read, write } = capabilities[provider].rates;
  return {
    callMsMax,
    ...read,
    meters: { write },
    quota: `${provider}/${project}/${location}`,
    platform: `${project}/${location}`,
    deliveriesMax: 16,
    perMember: false,
  };
}

function bytesOf({ name, value }: PlainVariable): number {
  return Buffer.byteLength(name) + value.length;
}

function nameProblem(name: string, noun: string, lengthMax: number): string | null {
  if (/^[a-z]([\w-]*[a-z0-9])?$/i.test(name) && name.length <= lengthMax) return null;
  const rule = `at most ${lengthMax} characters, start with a letter, and end with a letter or digit`;
  return `${name} cannot be the name of a ${noun}: it must have ${rule}. To write to another one, use --name-template`;
}

function reservedProblem(name: string, reserved: ReadonlySet<string>): string | null {
  if (reserved.has(name) || name.startsWith('X_GOOGLE_'))
    return 'Google Cloud sets this variable itself: remove it from the environment';
  return name.includes('=') ? 'Google Cloud does not accept = in names' : null;
}
