import type { TargetUnderTest } from '@env-cli/outbox/testing';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { listTargetOf } from '../store/list-target.ts';
import type { ListWorld } from './list-world.ts';
import type { PlatformUnderTest } from './platform-under-test.ts';

const template = '{environment}__{variable}';
const encodedPrefix = 'encoded.';

const original = (value: string): string =>
  value.startsWith(encodedPrefix) ? Buffer.from(value.slice(encodedPrefix.length), 'base64url').toString() : value;

/** What a person does at the place of the mirror. */
export interface PlaceAccess {
  values(): Promise<Record<string, string>>;
  set(name: string, value: string, isSecret: boolean): Promise<void>;
  delete(name: string): Promise<void>;
}

function accessOfFake(world: ListWorld): PlaceAccess {
  return {
    values: async () => world.values(),
    set: async (name, value, isSecret) => world.edit({ [name]: value }, isSecret),
    delete: async (name) => world.place.delete(name),
  };
}

/** A target for the rules of all providers, in which all variables are secrets, or all are plain. A server other than the fake needs `place`. */
export function conformanceTargetOf(
  { platform, options }: PlatformUnderTest,
  world: ListWorld,
  isSecret: boolean,
  place = accessOfFake(world),
): TargetUnderTest {
  const values = { ...options, name_template: template };
  const { render } = listTargetOf(platform, values);
  const keyOf = (environment: string, name: string): string =>
    render(environment, [{ name, value: Uint8Array.of(), secret: true }])[0]!.key;
  // The rules use values such as `1`, which a platform may refuse to mask.
  const fitted = (value: string): string =>
    platform.valueProblem(value, isSecret, values) === null
      ? value
      : `${encodedPrefix}${Buffer.from(value).toString('base64url')}`;
  const variablesOf = (all: Record<string, string>, environment: string): [string, string][] => {
    const start = keyOf(environment, '');
    return Object.entries(all).flatMap(([key, value]) =>
      key.startsWith(start) ? [[key.slice(start.length), original(value)]] : [],
    );
  };
  return {
    ...world.target,
    definition: world.definitionOf(values),
    hidesValues: isSecret,
    open(definition, context) {
      const provider = world.target.open(definition, context);
      const renderOwn = provider.render.bind(provider);
      const fittedRender: typeof renderOwn = (environment, variables) =>
        renderOwn(
          environment,
          variables.map(({ name, value }) => ({ name, value: encodeUtf8(fitted(decodeUtf8(value))), secret: isSecret })),
        );
      return Object.assign(provider, { render: fittedRender });
    },
    async contents(environments) {
      const all = await place.values();
      const filled = environments.filter((name) => variablesOf(all, name).length > 0);
      return Object.fromEntries(filled.map((name) => [name, Object.fromEntries(variablesOf(all, name))]));
    },
    async changeExternally(environment, variables) {
      for (const [name, value] of Object.entries(variables)) await place.set(keyOf(environment, name), fitted(value), isSecret);
    },
    async deleteExternally(environment) {
      for (const [name] of variablesOf(await place.values(), environment)) await place.delete(keyOf(environment, name));
    },
  };
}
