import { randomUUID } from 'node:crypto';

import type { TargetUnderTest } from '@env-cli/outbox/testing';
import { StoreHarness } from '@env-cli/provider-common/testing';

import type { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { openFunctions } from '../workloads/functions-adapter.ts';
import { functionsDefinition } from '../workloads/functions-target.ts';
import { settingsOf } from './azure-stores.ts';

// Loads the packages before the tests. The test clock stops during calls, but not during loading.
await import('../workloads/management-client.ts');

/** The environments of the conformance suite. Their workloads must exist. */
export const conformanceEnvironments = ['payments/prod', 'payments/prod/eu', 'shop', 'theirs', 'a', 'b'].concat(
  Array.from({ length: 6 }, (_, i) => `e${i}`),
);

/** The variables of a workload without those that describe a mirror. */
export function withoutMarkers<T>(variables: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith('ENV_CLI_MIRROR_')));
}

/** A workload for the rules of an account in use. The order of its own variables counts as a property. */
export function inspectedWorkload(variables: Readonly<Record<string, string>>, definition: object) {
  const content = withoutMarkers(variables);
  const names = Object.keys(content);
  return { workload: { properties: { definition, names }, hasStamp: names.length < Object.keys(variables).length, content } };
}

function definitionOf(fake: AzureFake, group: string, options: Readonly<Record<string, string>>) {
  return functionsDefinition({
    subscription_id: fake.management.subscription,
    resource_group: group,
    tenant_id: fake.entra.tenant,
    ...options,
  });
}

/** A clock that is a minute later at each look, because the conformance suite does not wait for restarts. */
export function hastyClock(): () => number {
  let nowMs = 0;
  return () => (nowMs += 60_000);
}

/** Apps in a resource group that no other test uses. */
export function appsUnderTest(fake: AzureFake): TargetUnderTest {
  const group = `group-${randomUUID().slice(0, 8)}`;
  const appOf = (environment: string) => fake.management.app(group, `app-${environment.replaceAll('/', '-')}`);
  for (const environment of conformanceEnvironments) appOf(environment);
  const nowMs = hastyClock();
  return {
    definition: definitionOf(fake, group, { restart_interval_ms: '0', name_template: 'app-{environment}' }),
    hasWorkloads: true,
    open: (mirror, context) => openFunctions(mirror, { context, settings: settingsOf(fake), nowMs }),
    contents: async (environments) =>
      Object.fromEntries(
        environments
          .map((name) => [name, withoutMarkers(appOf(name).settings())] as const)
          .filter(([, variables]) => Object.keys(variables).length > 0),
      ),
    changeExternally: async (environment, variables) => appOf(environment).put(variables),
    inUse: {
      seed: async (environment, variables) => appOf(environment).put(variables),
      inspect: async (environment) => inspectedWorkload(appOf(environment).settings(), {}),
      addOddObjects: async () => void (fake.management.app(group, 'locked').hasReadOnlyLock = true),
      denyWrites: async (isDenied) => fake.management.denyWrites(group, isDenied),
    },
    close: async () => {},
  };
}

/** A cluster in memory, its outbox workers, and a resource group that no other test uses. */
export function appsHarness(fake: AzureFake) {
  const group = `group-${randomUUID().slice(0, 8)}`;
  const harness: StoreHarness = new StoreHarness((mirror, context) =>
    openFunctions(mirror, { context, settings: settingsOf(fake), nowMs: () => harness.host.nowMs() }),
  );
  return {
    harness,
    app: (name: string, settings: Readonly<Record<string, string>> = {}, slots: readonly string[] = []) =>
      fake.management.app(group, name, settings, slots),
    definitionOf: (options: Readonly<Record<string, string>> = {}) => definitionOf(fake, group, options),
  };
}
