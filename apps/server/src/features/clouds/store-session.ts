import { type MirrorDefinition, slashTemplateOf, type StampOwner } from '@env-cli/mirroring';
import {
  type CloudProvider,
  DeliveryAborted,
  type ObjectsRequest,
  type ReadCalls,
  StopSignal,
  type StoredObject,
  TargetError,
  type UserContext,
  type WriteCalls,
} from '@env-cli/outbox';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import type { OutboxView } from '../mirrors/status/outbox-view.ts';
import type { AllowedPlace } from './place.ts';

/** Maximum number of objects that one request reads. A larger place needs a longer prefix. */
export const objectsMax = 20_000;
/** Maximum size of the values that one request reads, in bytes. An environment of the cluster has at most 2 MiB. */
const valueBytesMax = 8 * 1024 * 1024;

/** Lists the objects of one environment or of a whole place. Throws {@link Refused} if there are too many. */
export type ReadObjects = (
  environment: string | null,
  withValues: boolean,
  keys?: readonly string[],
) => AsyncIterable<StoredObject>;

/** The parts of an open store. */
export interface OpenStore {
  readonly provider: CloudProvider;
  readonly calls: WriteCalls;
  readonly context: UserContext;
}

/** Opens a store for one call. Its requests end with the call. Errors of the store become refusals, which contain no values. */
export async function withStore<T>(
  worker: OutboxView,
  context: CallContext,
  definition: MirrorDefinition,
  work: (objects: ReadObjects, store: OpenStore) => Promise<T>,
  owner?: StampOwner,
): Promise<T> {
  const stopSignal = new StopSignal();
  const timer = setTimeout(() => stopSignal.stop(), Math.max(0, context.deadline - performance.now()));
  const stopListening = context.onCancelled(() => stopSignal.stop());
  try {
    return await worker.withTarget(
      definition,
      stopSignal,
      (provider, calls, userContext) =>
        work((environment, withValues, keys) => objectsOf(provider, calls, { environment, withValues, ...(keys && { keys }) }), {
          provider,
          calls,
          context: userContext,
        }),
      owner,
    );
  } catch (error) {
    throw refusalOf(error, definition.provider);
  } finally {
    clearTimeout(timer);
    stopListening();
  }
}

/** As {@link withStore}. At a shared place, it lists only the objects whose names fit the definition, and so no other mirror. */
export function withPlace<T>(
  worker: OutboxView,
  context: CallContext,
  { definition, isShared, owner }: AllowedPlace & { readonly owner?: StampOwner },
  work: (objects: ReadObjects, store: OpenStore) => Promise<T>,
): Promise<T> {
  return withStore(
    worker,
    context,
    definition,
    (objects, store) => work(isShared ? (...request) => fittingObjectsOf(objects(...request), definition) : objects, store),
    owner,
  );
}

async function* fittingObjectsOf(
  objects: AsyncIterable<StoredObject>,
  definition: MirrorDefinition,
): AsyncGenerator<StoredObject> {
  // A template for all of Secrets Manager takes a leading `/` for a part of the environment, but its mirror has no such names.
  const lacksSlash = definition.provider === 'aws-secrets-manager' && slashTemplateOf(definition) === null;
  for await (const object of objects)
    if (object.environment !== null && !(lacksSlash && object.key.startsWith('/'))) yield object;
}

async function* objectsOf(provider: CloudProvider, calls: ReadCalls, request: ObjectsRequest): AsyncGenerator<StoredObject> {
  if (provider.objects === undefined) throw new TargetError('refused', 'this version cannot list the objects of this provider');
  let count = 0;
  let valueBytes = 0;
  for await (const object of provider.objects(request, calls)) {
    valueBytes += object.variables?.reduce((sum, { value }) => sum + value.length, 0) ?? 0;
    if (++count > objectsMax)
      throw new TargetError('refused', `the place has more than ${objectsMax} objects: use a longer prefix`);
    if (valueBytes > valueBytesMax) throw new TargetError('refused', `the values have more than ${valueBytesMax} bytes`);
    yield object;
  }
}

function refusalOf(error: unknown, provider: string): unknown {
  if (error instanceof TargetError) return new Refused({ code: 'store-unreadable', provider, problem: error.message });
  if (!(error instanceof DeliveryAborted)) return error;
  return new Refused({ code: 'deadline-exceeded', problem: 'the store has not returned all objects before the deadline' });
}
