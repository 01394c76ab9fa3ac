import { type Client, EnvCliError, type Environment } from '@env-cli/client';
import {
  brakeAllows,
  declarerOf,
  isBelowNamespace,
  isWithdrawn,
  marks,
  principalIn,
  recentDeletions,
  withDeletions,
} from '@env-cli/delivering';
import { Gauge } from 'prom-client';

import { keyOf, nameOfKey } from '../kube/resource.ts';
import { pause } from '../running/backoff.ts';
import type { OperatorContext } from '../running/context.ts';
import { WorkQueue } from '../running/work-queue.ts';
import { stores } from '../stores/store-access.ts';
import { environments } from './environment-object.ts';
import type { Installation } from './installation.ts';
import { withOwnVersion } from './own-version.ts';
import type { OpenStore } from './store-link.ts';
import type { StoreLinks } from './store-links.ts';
import { brakeAnnotation, ledgerAnnotation } from './store-settings.ts';

const intervalMs = 3_600_000;
/** Deletions within this time meet the brake together, and an object that is replaced at once keeps its environment. */
const gatherMs = 2000;
const pageSize = 1000;

/** Deletes environments whose objects are gone. It compares fresh lists, so it needs no finalizer. Any failed call ends the pass. */
export class Withdrawals {
  readonly #context: OperatorContext;
  readonly #links: StoreLinks;
  readonly #installation: Installation;
  readonly #queue: WorkQueue;
  readonly #held: Gauge<'namespace' | 'store'>;

  constructor(context: OperatorContext, links: StoreLinks, installation: Installation) {
    this.#context = context;
    this.#links = links;
    this.#installation = installation;
    this.#queue = new WorkQueue(context, 'withdrawals', (key) => this.#reconcile(key));
    this.#held = new Gauge({
      name: 'env_cli_operator_withdrawals_held',
      help: 'Environments without an object that the delete brake, a missing right or a dependent keeps.',
      labelNames: ['namespace', 'store'],
      registers: [context.metrics.registry],
    });
  }

  check(store: string): void {
    this.#queue.add(store);
  }

  async #reconcile(key: string): Promise<number | null> {
    await pause(gatherMs, this.#context.signal);
    const store = this.#links.stateOf(key);
    const { namespace, name } = nameOfKey(key);
    if (store === null || !('client' in store) || this.#context.signal.aborted) {
      this.#held.remove({ namespace, store: name });
      return null;
    }
    // Environments are listed before objects, so a new pair never looks like an environment without its object.
    const declared = await this.#declared(store);
    const withdrawn = await this.#withdrawn(store, declared);
    const deleted =
      withdrawn.length === 0 ? 0 : await this.#delete(key, store, await this.#permitted(store, withdrawn), declared.length);
    this.#held.set({ namespace, store: name }, withdrawn.length - deleted);
    return intervalMs;
  }

  /** The environments of objects in the watched namespaces. */
  async #declared({ client, token }: OpenStore): Promise<Environment[]> {
    const { namespaces } = this.#context.options;
    const selector = `${marks.cluster}=${await this.#installation.clusterUid()}`;
    const declared: Environment[] = [];
    for await (const environment of client.environments.list({ selector, namesOnly: true, home: false, pageSize, token })) {
      const declarer = declarerOf(environment);
      if (declarer && (namespaces.includes('') || namespaces.includes(declarer.namespace))) declared.push(environment);
    }
    return declared;
  }

  async #withdrawn({ client }: OpenStore, declared: readonly Environment[]): Promise<Environment[]> {
    if (!declared.some(({ labels }) => labels[marks.withdrawal] === 'delete')) return [];
    const { kube, options } = this.#context;
    const objects = new Set<string>();
    for (const namespace of options.namespaces) {
      for await (const { items } of kube.pages(environments, { namespace, metadataOnly: true })) {
        for (const { metadata } of items ?? []) objects.add(keyOf(metadata));
      }
    }
    // The CRD is read last, so its deletion cannot have shortened the list unnoticed.
    const definition = await this.#installation.definitionUid();
    const withdrawn: Environment[] = [];
    for (const environment of declared) {
      // The history is read only if the authors decide.
      const unchanged = { ...environment, ownVersion: Number(environment.labels[marks.version]) };
      if (!isWithdrawn(unchanged, objects, definition)) continue;
      if (isWithdrawn(await withOwnVersion(client, environment), objects, definition)) withdrawn.push(environment);
    }
    return withdrawn;
  }

  /** A ServiceAccount vanishes with its namespace. So the operator deletes, after it has checked the present rights of that account. */
  async #permitted({ client }: OpenStore, withdrawn: readonly Environment[]): Promise<Environment[]> {
    const { mode } = await client.access.whoAmI();
    const permitted: Environment[] = [];
    for (const environment of withdrawn) {
      const { name, labels, description } = environment;
      const subject = principalIn(description);
      const isAllowed =
        mode === 'on'
          ? subject !== null &&
            (await client.access.canI('delete', { environment: name, subject }).catch(deniedIfInvalid)).allowed
          : isBelowNamespace(name, labels[marks.namespace]!);
      if (isAllowed) permitted.push(environment);
      else
        this.#context.log.warn(
          { environment: name },
          'the environment stays, because its deleted object lacks the right to delete it',
        );
    }
    return permitted;
  }

  /** Returns the number of deleted environments. */
  async #delete(key: string, { client }: OpenStore, withdrawn: readonly Environment[], declared: number): Promise<number> {
    const { kube, log } = this.#context;
    const store = await kube.get(stores, nameOfKey(key));
    if (store === null || withdrawn.length === 0) return 0;
    const { [brakeAnnotation]: percent, [ledgerAnnotation]: ledger = '' } = store.metadata.annotations ?? {};
    const counts = { declared, withdrawn: withdrawn.length, recent: recentDeletions(ledger, Date.now()) };
    if (!brakeAllows(counts, percent)) {
      log.warn(
        { store: key, ...counts },
        `the delete brake keeps environments; to delete them, annotate the Store with ${brakeAnnotation}=100`,
      );
      return 0;
    }
    const left = new Set(withdrawn);
    let deleted = 0;
    try {
      // Each round can delete the sources of the dependents that the previous one deleted.
      for (let before = Infinity; left.size < before;) {
        before = left.size;
        for (const environment of left) {
          if (!(await deleteUnlessUsed(client, environment))) continue;
          left.delete(environment);
          deleted++;
          log.info({ store: key, environment: environment.name }, 'deleted an environment whose object is gone');
        }
      }
      for (const { name } of left)
        log.warn({ store: key, environment: name }, 'the environment stays, because it has dependents');
    } finally {
      const annotations = { [ledgerAnnotation]: withDeletions(ledger, deleted, Date.now()) };
      if (deleted > 0) await kube.patch(stores, store.metadata, { metadata: { annotations } });
    }
    return deleted;
  }
}

async function deleteUnlessUsed(client: Client, { name, labels, modifyRevision }: Environment): Promise<boolean> {
  const reason = `kubernetes ${labels[marks.namespace]}/${labels[marks.object]}`;
  try {
    await client.environments.delete(name, { ifRevision: modifyRevision, reason });
    return true;
  } catch (error) {
    if (error instanceof EnvCliError && error.reason === 'SOURCE_IN_USE') return false;
    throw error;
  }
}

/** Editors can write any description. A wrong one must not stop other withdrawals. */
function deniedIfInvalid(error: unknown): { readonly allowed: false } {
  if (error instanceof EnvCliError && error.code === 'INVALID_ARGUMENT') return { allowed: false };
  throw error;
}
