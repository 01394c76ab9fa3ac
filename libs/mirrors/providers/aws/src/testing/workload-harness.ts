import type { MirrorDefinition } from '@env-cli/mirroring';
import type { CloudProvider } from '@env-cli/outbox';
import { hash, StoreHarness } from '@env-cli/provider-common/testing';

import { openAwsWorkloads } from '../workload-provider.ts';
import { type AwsWorkloads, awsWorkloadDefinition } from '../workload-target.ts';
import { type AwsTestEndpoint, settingsOf } from './aws-stores.ts';
import { obstaclesOf, owner } from './direct-calls.ts';

/** A cluster in memory and its outbox workers, with a mirror to workloads of an emulator. */
export class WorkloadHarness extends StoreHarness {
  readonly #open: () => CloudProvider;

  constructor(
    provider: AwsWorkloads,
    place: AwsTestEndpoint,
    options: Readonly<Record<string, string>> = {},
    more: Partial<MirrorDefinition> = {},
  ) {
    super((definition, context) => openAwsWorkloads(provider, definition, context, settingsOf(place)));
    const { account, region } = place;
    const definition = awsWorkloadDefinition(provider, { account, region, restart_interval_ms: '0', ...options });
    this.define({ ...definition, deleteShareMaxPercent: 100, ...more });
    this.#open = () => openAwsWorkloads(provider, definition, { owner, hash }, settingsOf(place));
  }

  /** All listed workloads, with the reasons why they cannot be read. */
  obstacles(): Promise<Record<string, unknown>> {
    return obstaclesOf(this.#open());
  }
}
