import { type ObservedKey, type Stamp, type Step, StoredNames } from '@env-cli/mirroring';

import { type CloudProvider, type OpenProvider, type ProviderContext, TargetError } from './provider.ts';

/** Lets providers use the store's names of environments, in keys and in stamps, while their callers use those of the cluster. */
export function withStoredNames(open: OpenProvider): OpenProvider {
  return (definition, context) => {
    const { adoption } = definition;
    if (adoption === undefined || (adoption.omittedPrefix === '' && adoption.spellings.length === 0))
      return open(definition, context);
    const names = new StoredNames(adoption);
    return renamed(open(definition, renamedContext(context, names)), names);
  };
}

function renamedContext(context: ProviderContext, names: StoredNames): ProviderContext {
  const { earlier, deliveredMs, deliveryOf, outranks } = context;
  const inCluster = (stored: string): string => names.inCluster(stored) ?? stored;
  return {
    ...context,
    ...(earlier && { earlier: (stored, revision) => earlier(inCluster(stored), revision) }),
    ...(deliveredMs && { deliveredMs: (stored) => deliveredMs(inCluster(stored)) }),
    ...(deliveryOf && { deliveryOf: (mirror, stored) => deliveryOf(mirror, inCluster(stored)) }),
    ...(outranks && { outranks: (stored, other) => outranks(inCluster(stored), other) }),
  };
}

function renamed(provider: CloudProvider, names: StoredNames): CloudProvider {
  const originals = new WeakMap<ObservedKey, ObservedKey>();
  const original = (found: ObservedKey): ObservedKey => originals.get(found) ?? found;
  const inStore = (environment: string): string => {
    const stored = names.inStore(environment);
    if (stored === null) throw new TargetError('refused', `${environment} does not start with the prefix of the mirror`);
    return stored;
  };
  const stampsInCluster = (stamps: readonly Stamp[]): Stamp[] =>
    stamps.map((stamp) => ({ ...stamp, environment: names.inCluster(stamp.environment) ?? stamp.environment }));
  const stepInStore = (step: Step): Step => {
    if (step.kind === 'delete' || step.kind === 'release') return { ...step, found: original(step.found) };
    const stamp = { ...step.stamp, environment: inStore(step.stamp.environment) };
    return step.found === null ? { ...step, stamp } : { ...step, stamp, found: original(step.found) };
  };
  return {
    limits: provider.limits,
    render: (environment, variables) => provider.render(inStore(environment), variables),
    async read(environment, ...rest) {
      const observed = await provider.read(inStore(environment), ...rest);
      const keys = observed.keys.map((found) => {
        const copy = { ...found, stamps: stampsInCluster(found.stamps) };
        originals.set(copy, found);
        return copy;
      });
      return { ...observed, keys };
    },
    apply: (steps, calls) => provider.apply(steps.map(stepInStore), calls),
    wasCreated: async (found, ...rest) => (await provider.wasCreated?.(original(found), ...rest)) ?? false,
    countOwned: (calls) => provider.countOwned(calls),
    async *ownedEnvironments(...parameters) {
      for await (const stored of provider.ownedEnvironments(...parameters)) {
        const environment = names.inCluster(stored);
        if (environment !== null) yield environment;
      }
    },
    ...(provider.imported && { imported: (key, found, ...rest) => provider.imported!(key, original(found), ...rest) }),
    ...(provider.objects && {
      async *objects(request, calls) {
        const environment = request.environment === null ? null : inStore(request.environment);
        for await (const object of provider.objects!({ ...request, environment }, calls)) {
          const name = object.environment === null ? null : names.inCluster(object.environment);
          yield { ...object, environment: name, stamps: async () => stampsInCluster(await object.stamps()) };
        }
      },
    }),
    close: () => provider.close(),
  };
}
