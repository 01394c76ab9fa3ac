import { randomUUID } from 'node:crypto';

import type { TargetUnderTest } from '@env-cli/outbox/testing';
import { StoreHarness } from '@env-cli/provider-common/testing';

import type { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import type { GroupDefinition } from '../../../../../../test/support/azure/container-instances-fake.ts';
import { openContainerInstances } from '../workloads/container-instances-adapter.ts';
import { containerInstancesDefinition } from '../workloads/container-instances-target.ts';
import { conformanceEnvironments, hastyClock, inspectedWorkload, withoutMarkers } from './azure-apps.ts';
import { settingsOf } from './azure-stores.ts';

/** A group with one container for each entry, and its variables. */
export function groupOf(containers: Readonly<Record<string, GroupDefinition['properties']['containers'][number]['properties']>>) {
  return {
    location: 'westeurope',
    properties: {
      osType: 'Linux',
      restartPolicy: 'Always',
      containers: Object.entries(containers).map(([name, properties]) => ({ name, properties })),
    },
  } satisfies GroupDefinition;
}

function definitionOf(fake: AzureFake, group: string, options: Readonly<Record<string, string>>) {
  const place = { subscription_id: fake.management.subscription, resource_group: group, tenant_id: fake.entra.tenant };
  return containerInstancesDefinition({ ...place, ...options });
}

/** Container groups in a resource group that no other test uses. */
export function containersUnderTest(fake: AzureFake, plainValues: 'off' | 'on'): TargetUnderTest {
  const group = `group-${randomUUID().slice(0, 8)}`;
  const groups = new Map(
    conformanceEnvironments.map((environment) => {
      const name = environment.replaceAll('/', '-');
      const created = fake.management.containers(group, name, groupOf({ web: { image: 'nginx' } }));
      created.nowMs = () => 0;
      return [environment, created] as const;
    }),
  );
  const nowMs = hastyClock();
  return {
    definition: definitionOf(fake, group, { restart_interval_ms: '0', plain_values: plainValues }),
    hasWorkloads: true,
    open: (mirror, context) => openContainerInstances(mirror, { context, settings: settingsOf(fake), nowMs }),
    contents: async (environments) =>
      Object.fromEntries(
        environments
          .map((name) => [name, withoutMarkers(groups.get(name)!.variables())] as const)
          .filter(([, variables]) => Object.keys(variables).length > 0),
      ),
    changeExternally: async (environment, variables) => groups.get(environment)!.put(variables),
    inUse: {
      seed: async (environment, variables) => {
        const seeded = groups.get(environment)!;
        seeded.definition = { ...groupOf({ web: { image: 'nginx', command: ['serve'] } }), tags: { team: 'shop' } };
        seeded.put(variables);
      },
      inspect: async (environment) => {
        const found = groups.get(environment)!;
        const { tags, properties } = found.definition;
        const containers = properties.containers.map((each) => ({ ...each.properties, environmentVariables: [] }));
        return inspectedWorkload(found.variables(), { tags, ...properties, containers });
      },
      addOddObjects: async () =>
        void fake.management.containers(group, 'pair', groupOf({ a: { image: 'a' }, b: { image: 'b' } })),
      denyWrites: async (isDenied) => fake.management.denyWrites(group, isDenied),
    },
    close: async () => {},
  };
}

/** A cluster in memory, its outbox workers, and a resource group that no other test uses. */
export function containersHarness(fake: AzureFake) {
  const group = `group-${randomUUID().slice(0, 8)}`;
  const harness: StoreHarness = new StoreHarness((mirror, context) =>
    openContainerInstances(mirror, { context, settings: settingsOf(fake), nowMs: () => harness.host.nowMs() }),
  );
  return {
    harness,
    containers: (name: string, definition: GroupDefinition) => {
      const created = fake.management.containers(group, name, definition);
      created.nowMs = () => harness.host.nowMs();
      return created;
    },
    definitionOf: (options: Readonly<Record<string, string>> = {}) => definitionOf(fake, group, options),
  };
}
