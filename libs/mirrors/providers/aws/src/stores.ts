import type { TargetLimits } from '@env-cli/outbox';
import type { StoreRules } from '@env-cli/provider-common';

import type { AwsTarget } from './aws-target.ts';
import { secretNameProblem, secretValueProblem, ssmNameProblem, ssmValueProblem } from './preflight.ts';
import { secretsManagerQuotas, secretWritesBurst, type SsmThroughput, ssmQuotas } from './quotas.ts';
import type { AwsStore } from './target-options.ts';

/** The limits and rules of a store. They need neither the SDK nor a call. */
export interface StoreCapabilities {
  readonly limits: TargetLimits;
  readonly rules: StoreRules;
}

/** Maximum duration of a call in milliseconds. AWS normally responds within a second. A new leader waits this long. */
export const callMsMax = 15_000;

export function capabilitiesOf(store: AwsStore, target: AwsTarget): StoreCapabilities {
  const { account, region } = target;
  const { encryption, throughput, tier } = target.optionValues;
  const quota = `${store}/${account}/${region}`;
  if (store === 'aws-secrets-manager') {
    const meters = secretsManagerQuotas;
    const intervalMs = Number(target.optionValues['write_interval_ms']);
    const keyWrites = intervalMs === 0 ? {} : { keyWrites: { writesBurst: secretWritesBurst, intervalMs } };
    return {
      // ListSecrets can miss the changes of the last five minutes (its API reference).
      limits: {
        callMsMax,
        ...meters['read']!,
        meters,
        quota,
        ...keyWrites,
        deliveriesMax: 16,
        perMember: false,
        listsLate: true,
      },
      rules: { nameProblem: secretNameProblem, valueProblem: secretValueProblem, attributes: () => '' },
    };
  }
  const meters = ssmQuotas[throughput as SsmThroughput];
  return {
    limits: { callMsMax, ...meters['read']!, meters, quota, deliveriesMax: 8, perMember: false },
    rules: {
      nameProblem: (name) => ssmNameProblem(name, target),
      valueProblem: (bytes) => ssmValueProblem(bytes, tier!),
      attributes: (secret) => (secret || encryption === 'all' ? 'SecureString' : 'String'),
    },
  };
}
