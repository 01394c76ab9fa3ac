import type { CallRate, TargetLimits } from '@env-cli/outbox';
import type { StoreRules } from '@env-cli/provider-common';

import type { GoogleTarget } from './google-target.ts';
import { parameterNameProblem, parameterValueProblem, secretNameProblem, secretValueProblem } from './preflight.ts';
import type { GoogleStore } from './target-options.ts';

/** The limits and rules of a store. They need neither the SDK nor a call. */
export interface StoreCapabilities {
  readonly limits: TargetLimits;
  readonly rules: StoreRules;
}

/** Maximum duration of a call in milliseconds. Google normally responds within a second. A new leader waits this long. */
export const callMsMax = 15_000;

const rate = (callsPerSecond: number, callsBurst: number): CallRate => ({ callsPerSecond, callsBurst });

/**
 * 90 % of the rates per project (cloud.google.com/secret-manager/quotas): 600 writes, 600 reads of metadata and 90,000 reads of values
 * per minute.
 */
const secretManagerQuotas = { read: rate(9, 10), access: rate(1_350, 100), write: rate(9, 10) } as const;

/**
 * A global secret accepts 2 writes per second and 120 per minute, and an update needs 2 or 3. A regional secret accepts 80 per second. Google
 * throttles calls above that, and the mirror repeats them.
 */
const globalSecretWrites = { writesBurst: 2, intervalMs: 1_500 } as const;

/** The rate of Secret Manager, for reads and writes together. The mirror slows down if Google throttles. */
const parameterManagerRate = rate(9, 10);

export function capabilitiesOf(store: GoogleStore, { project, location }: GoogleTarget): StoreCapabilities {
  if (store === 'gcp-parameter-manager') {
    const quota = `${store}/${project}`;
    return {
      limits: { callMsMax, ...parameterManagerRate, quota, deliveriesMax: 16, perMember: false },
      rules: { nameProblem: parameterNameProblem, valueProblem: parameterValueProblem, attributes: () => '' },
    };
  }
  const meters = secretManagerQuotas;
  const keyWrites = location === '' ? { keyWrites: globalSecretWrites } : {};
  return {
    limits: {
      callMsMax,
      ...meters.read,
      meters,
      quota: `${store}/${project}`,
      ...keyWrites,
      deliveriesMax: 16,
      perMember: false,
      listsLate: true,
    },
    rules: { nameProblem: secretNameProblem, valueProblem: secretValueProblem, attributes: () => '' },
  };
}
