import type { OpenProvider } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';
import type { TargetDefinition } from '@env-cli/provider-common';
import { StoreHarness } from '@env-cli/provider-common/testing';

import { endpointVariable } from '../endpoint.ts';
import type { GoogleSettings } from '../google-settings.ts';
import type { GoogleWorkloads } from '../target-options.ts';
import { workloadDefinition } from '../workloads/google-workloads.ts';
import { openWorkloads } from '../workloads/workload-adapter.ts';

// Loads the HTTP client before the tests. The test clock stops during calls, but not during loading.
await Promise.all([import('../workloads/cloud-run.ts'), import('../workloads/cloud-functions.ts')]);

/** A fake of a platform that runs workloads. */
interface FakePlatform {
  readonly port: number;
  deploy(name: string, variables?: Readonly<Record<string, string>>, more?: object): void;
  /** The whole definition, and the settings in it that a mirror must keep. */
  inspect(name: string): { readonly definition: object; readonly settings: unknown };
  denyWrites(isDenied: boolean): void;
  contentOf(name: string): Readonly<Record<string, string>>;
}

const services = { 'gcp-cloud-run': 'run', 'gcp-functions': 'cloudfunctions' } as const;

/** Settings that reach the fake alone: an emulator gets no credentials, and the mirror looks for none. */
export function workloadSettingsOf(provider: GoogleWorkloads, { port }: Pick<FakePlatform, 'port'>): GoogleSettings {
  return { credentialsFile: '', env: { [endpointVariable(services[provider])]: `http://127.0.0.1:${port}` } };
}

export function definitionOf(provider: GoogleWorkloads, values: Readonly<Record<string, string>> = {}): TargetDefinition {
  return workloadDefinition(provider, { project: 'test-project', location: 'europe-west1', restart_interval_ms: '0', ...values });
}

/** The environments of the conformance suite. A mirror creates no workloads, so the test does. */
const environments = ['payments-prod', 'payments-prod-eu', 'shop', 'theirs', 'a', 'b', 'e0', 'e1', 'e2', 'e3', 'e4', 'e5'];

/** The mirror for the conformance suite. `nameOf` is the template for the names of workloads. */
export function workloadsUnderTest(provider: GoogleWorkloads, fake: FakePlatform, template = '{environment}'): TargetUnderTest {
  const nameOf = (environment: string) => template.replace('{environment}', environment.replaceAll('/', '-'));
  for (const environment of environments) fake.deploy(nameOf(environment));
  const settings = workloadSettingsOf(provider, fake);
  return {
    definition: definitionOf(provider, { name_template: template }),
    hasWorkloads: true,
    open: (definition, context) => openWorkloads(definition, context, settings),
    contents: async (names) => {
      const found = names.map((name) => [name, fake.contentOf(nameOf(name))] as const);
      return Object.fromEntries(found.filter(([, variables]) => Object.keys(variables).length > 0));
    },
    changeExternally: async (environment, variables) => fake.deploy(nameOf(environment), variables),
    inUse: {
      seed: async (environment, variables) => fake.deploy(nameOf(environment), variables, { labels: { team: 'shop' } }),
      inspect: async (environment) => {
        const { definition, settings: properties } = fake.inspect(nameOf(environment));
        return {
          [environment]: { properties, hasStamp: JSON.stringify(definition).includes('ENV_CLI_MIRROR_'), content: definition },
        };
      },
      addOddObjects: async (environment) => {
        const incomplete =
          provider === 'gcp-functions' ? { state: 'FAILED', serviceConfig: undefined } : { template: { containers: [{}, {}] } };
        fake.deploy(nameOf(`${environment}-odd`), {}, incomplete);
      },
      denyWrites: async (isDenied) => fake.denyWrites(isDenied),
    },
    close: async () => {},
  };
}

/** A cluster in memory with a mirror to the fake. */
export async function mirrorTo(
  provider: GoogleWorkloads,
  fake: FakePlatform,
  values: Readonly<Record<string, string>> = {},
): Promise<StoreHarness> {
  const settings = workloadSettingsOf(provider, fake);
  const open: OpenProvider = (definition, context) => openWorkloads(definition, context, settings, () => harness.host.nowMs());
  const harness = new StoreHarness(open);
  harness.define({ ...definitionOf(provider, values), deleteShareMaxPercent: 100 });
  await harness.startLeader();
  return harness;
}
