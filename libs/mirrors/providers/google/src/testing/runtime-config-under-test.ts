import type { PlainVariable } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import { endpointVariable } from '../endpoint.ts';
import { openRuntimeConfig } from '../runtime-config/runtime-config-adapter.ts';
import { runtimeConfigDefinition } from '../runtime-config/runtime-config-target.ts';
import type { FakeRuntimeConfig } from './fake-runtime-config.ts';

// Loads the HTTP client before the tests. The test clock stops during calls, but not during loading.
await import('../runtime-config/runtime-config-store.ts');

const nameOf = (environment: string) => `env-cli-${environment.replaceAll('/', '-')}`;

/** A mirror to the fake. */
export function runtimeConfigUnderTest(fake: FakeRuntimeConfig): TargetUnderTest {
  const settings = { credentialsFile: '', env: { [endpointVariable('runtimeconfig')]: `http://127.0.0.1:${fake.port}` } };
  return {
    definition: runtimeConfigDefinition({ project: 'test-project', prefix: 'env-cli-' }),
    open: (definition, context) => {
      const provider = openRuntimeConfig(definition, context, settings);
      // The variables of the suites are secrets, and Runtime Config accepts none.
      const render = provider.render.bind(provider);
      return Object.assign(provider, {
        render: (environment: string, variables: readonly PlainVariable[]) =>
          render(
            environment,
            variables.map((variable) => ({ ...variable, secret: false })),
          ),
      });
    },
    contents: async (environments) => {
      const found = environments.map((environment) => [environment, fake.configs.get(nameOf(environment))] as const);
      return Object.fromEntries(
        found
          .filter(([, config]) => (config?.variables.size ?? 0) > 0)
          .map(([environment, config]) => [environment, Object.fromEntries(config!.variables)]),
      );
    },
    changeExternally: async (environment, variables) => fake.put(nameOf(environment), variables),
    inUse: {
      seed: async (environment, variables) => {
        fake.put(nameOf(environment), variables);
        Object.assign(fake.configs.get(nameOf(environment))!, { description: 'open for writing', withBytes: new Set(['HOST']) });
      },
      inspect: async (environment) => {
        const { description, variables, withBytes = [] } = fake.configs.get(nameOf(environment))!;
        return {
          [environment]: {
            properties: [description, ...withBytes],
            hasStamp: description.includes('env-cli'),
            content: [...variables],
          },
        };
      },
      addOddObjects: async (environment) => {
        const variables = new Map([['images/logo', '\xff']]);
        fake.configs.set(nameOf(`${environment}-Odd`), {
          description: 'env-cli mirror {}',
          variables,
          withBytes: new Set(variables.keys()),
        });
      },
      denyWrites: async (isDenied) => fake.denyWrites(isDenied),
    },
    close: async () => {},
  };
}
