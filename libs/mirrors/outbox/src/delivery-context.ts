import type { MirrorDefinition, ProtectedScope } from '@env-cli/mirroring';
import { encodeUtf8 } from '@env-cli/support';

import type { DeliveryContext } from './job.ts';
import type { DeliverySnapshot, MirrorRecord } from './ports.ts';
import { Precedence } from './precedence.ts';
import { type CloudProvider, type KeyedHash, type ProviderContext, TargetError } from './provider.ts';
import { SnapshotQueue } from './snapshot-queue.ts';
import { replaces } from './sole-environment.ts';
import type { OutboxWorkerOptions } from './worker-options.ts';

/** Opens the target of a mirror. The caller closes the provider. Throws {@link TargetError} if the options are not valid. */
export function openDeliveryContext(options: OutboxWorkerOptions, mirror: MirrorRecord): DeliveryContext {
  const { source, imports, open } = options;
  const { id, namespace, definition, home, takenEpoch = 0 } = mirror;
  const own = options.cluster;
  const cluster = home ?? { ...own, epoch: Math.max(own.epoch, takenEpoch) };
  const hash = home === undefined ? options.hash : hashOfEpoch(options.hash, home.epoch);
  const owner = { clusterId: cluster.clusterId, mirror: `${namespace}/${definition.name}` };
  const earlier: ProviderContext['earlier'] = (environment, revision) =>
    source.earlier(id, environment, revision).catch(unavailable);
  const deliveredMs: ProviderContext['deliveredMs'] = (environment) => source.deliveredMs(id, environment).catch(unavailable);
  const deliveryOf: ProviderContext['deliveryOf'] = (other, environment) =>
    source.deliveryOf(id, other, environment).catch(unavailable);
  const definitionOf: ProviderContext['definitionOf'] = async (other) => {
    const mirrors = await source.mirrors().catch(unavailable);
    const found = mirrors.find((each) => each.namespace === namespace && each.definition.name === other)?.definition;
    // The owner may have no right to see a mirror of other environments.
    return found && (found.prefix.startsWith(definition.prefix) || definition.prefix.startsWith(found.prefix)) ? found : null;
  };
  // Each delivery begins with a snapshot, so the protections need no read of their own.
  let protections: readonly ProtectedScope[] = [];
  const outranks: ProviderContext['outranks'] = async (environment, other) =>
    (await precedence.outranks(environment, other, protections).catch(unavailable)) ||
    (await replaces({ snapshots }, { ...owner, environment }, other).catch(unavailable));
  const provider = open(definition, { owner, hash, earlier, deliveredMs, definitionOf, deliveryOf, outranks });
  const openOther = (other: MirrorDefinition): CloudProvider | null => {
    try {
      return open(other, { owner, hash });
    } catch (error) {
      if (error instanceof TargetError) return null;
      throw error;
    }
  };
  const precedence = new Precedence({ mirror, provider, source, openOther, clusterIds: [own.clusterId, cluster.clusterId] });

  const snapshots = new SnapshotQueue(async (environments) => {
    const read = await source.snapshots(id, environments);
    protections = read[0]?.protections ?? [];
    return unlessRedefined(definition, read);
  });
  return { mirror, provider, source, snapshots, precedence, imports, hash, cluster };
}

/** Definitions always have their fields in the same order. */
export function isSameDefinition(a: MirrorDefinition, b: MirrorDefinition): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** A worker sees the outbox rows of a new definition before it is replaced. With its old policies, it could delete what must stay. */
function unlessRedefined(own: MirrorDefinition, snapshots: readonly DeliverySnapshot[]): readonly DeliverySnapshot[] {
  const stored = snapshots[0]?.definition;
  return stored === undefined || isSameDefinition(stored, own)
    ? snapshots
    : snapshots.map((each) => ({ ...each, content: null }));
}

/** No earlier stamp matches these hashes, not even one of this region. So every key gets the stamp that stops earlier homes. */
function hashOfEpoch(hash: KeyedHash, epoch: number): KeyedHash {
  return (bytes) => hash(encodeUtf8(`${epoch} ${hash(bytes)}`));
}

/** Replaces the error of a failed read of the replicated state, so that the delivery is repeated. */
function unavailable(): never {
  throw new TargetError('unavailable', 'the replicated state could not be read');
}
