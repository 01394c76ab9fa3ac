import { hasStatus, KubeError, requestedWaitMsOf } from '../kube/kube-error.ts';
import type { Kube, Selection } from '../kube/kube.ts';
import { keyOf, type KubeObject, type Resource } from '../kube/resource.ts';
import { backoffMs, pause } from './backoff.ts';
import type { OperatorContext } from './context.ts';
import { messageOf } from './log.ts';

export interface WatchOptions<T> extends Omit<Selection, 'namespace'> {
  /** Defaults to the namespaces of the operator. */
  readonly namespaces?: readonly string[];
  /** Called for each new version of an object, and with null after its deletion. The watch keeps no object. */
  readonly onChange: (key: string, object: T | null) => void;
  /** Called once, after the first complete list of all namespaces. */
  readonly onListed?: () => void;
}

type WatchContext = Omit<OperatorContext, 'kube'> & { readonly kube: Pick<Kube, 'pages' | 'events'> };

const retryMsMax = 10_000;
const gone = 410;
const tooManyRequests = 429;

/** Reports all objects of a kind and then their changes, until the operator stops. No error ends it, and no error is reported as a deletion. */
export async function watch<T extends KubeObject>(
  context: WatchContext,
  resource: Resource<T>,
  options: WatchOptions<T>,
): Promise<void> {
  const unlisted = new Set(options.namespaces ?? context.options.namespaces);
  await Promise.all(
    [...unlisted].map((namespace) => {
      const onListed = (): void => {
        if (unlisted.delete(namespace) && unlisted.size === 0) options.onListed?.();
      };
      return new NamespaceWatch(context, resource, { ...options, namespace, onListed }).run();
    }),
  );
}

class NamespaceWatch<T extends KubeObject> {
  readonly #context: WatchContext;
  readonly #resource: Resource<T>;
  readonly #options: WatchOptions<T> & Selection;
  /** The reported version of each object. */
  readonly #versions = new Map<string, string>();
  /** Null if a list is needed. */
  #position: string | null = null;

  constructor(context: WatchContext, resource: Resource<T>, options: WatchOptions<T> & Selection) {
    this.#context = context;
    this.#resource = resource;
    this.#options = options;
  }

  async run(): Promise<void> {
    const { signal, log } = this.#context;
    for (let failures = 0; !signal.aborted;) {
      let requestedWaitMs = 0;
      try {
        this.#position ??= await this.#list();
        await this.#follow(this.#position);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        // After a lost connection, the watch continues. After a refusal, its position can be too old, or too new for a restored server.
        // An overloaded server has not looked at the position, and a list would add to its load.
        if (error instanceof KubeError && error.status !== tooManyRequests) this.#position = null;
        requestedWaitMs = requestedWaitMsOf(error);
        if (!hasStatus(error, gone)) log.warn({ kind: this.#resource.kind, why: messageOf(error) }, 'cannot watch; trying again');
        failures++;
      }
      await pause(Math.max(backoffMs(failures, retryMsMax), requestedWaitMs), signal);
    }
  }

  async #list(): Promise<string> {
    const missing = new Set(this.#versions.keys());
    let position = '';
    for await (const { items, metadata } of this.#context.kube.pages(this.#resource, this.#options)) {
      position = metadata.resourceVersion;
      for (const object of items ?? []) {
        missing.delete(keyOf(object.metadata));
        this.#report(keyOf(object.metadata), object);
      }
    }
    for (const key of missing) this.#report(key, null);
    this.#options.onListed?.();
    return position;
  }

  async #follow(resourceVersion: string): Promise<void> {
    const { kube, signal, metrics } = this.#context;
    const { kind } = this.#resource;
    const onOpen = (): void => metrics.watchContact.setToCurrentTime({ kind });
    for await (const { type, object } of kube.events(this.#resource, this.#options, { resourceVersion, signal, onOpen })) {
      if (type === 'ERROR') throw new KubeError(`watch of ${kind}`, object.code, object);
      if (type !== 'BOOKMARK') this.#report(keyOf(object.metadata), type === 'DELETED' ? null : object);
      this.#position = object.metadata.resourceVersion;
    }
  }

  #report(key: string, object: T | null): void {
    if (this.#versions.get(key) === object?.metadata.resourceVersion) return;
    if (object === null) this.#versions.delete(key);
    else this.#versions.set(key, object.metadata.resourceVersion);
    this.#options.onChange(key, object);
  }
}
