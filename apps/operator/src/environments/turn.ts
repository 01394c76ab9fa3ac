import { isDeepStrictEqual } from 'node:util';

import type { Environment } from '@env-cli/client';
import {
  deliveredHash,
  type EnvironmentStatus,
  fails,
  type Finding,
  nextStatus,
  type Outcome,
  planDelivery,
  type Target,
  replicationStatusOf,
} from '@env-cli/delivering';

import { hasStatus } from '../kube/kube-error.ts';
import { keyOf, type ObjectMeta } from '../kube/resource.ts';
import type { OperatorContext } from '../running/context.ts';
import { actorFor } from './actor.ts';
import { declare } from './declaring.ts';
import { type EnvironmentObject, environments, type References } from './environment-object.ts';
import type { Installation } from './installation.ts';
import { findingOf } from './obstacle.ts';
import type { Restarts } from './restarts.ts';
import type { OpenStore } from './store-link.ts';
import { applySecret, receiptOf, type Secret, secrets, targetOf } from './target-secret.ts';
import { backUp } from './backup-secrets.ts';

export interface TurnContext extends OperatorContext {
  readonly installation: Installation;
  readonly restarts: Restarts;
}

/** One pass over an object: declaration, delivery, status. */
export class Turn {
  /** The versions of the object and its Secret that this turn read or wrote. Events for them need no further turn. */
  readonly versions: string[];
  /** The time until a backup needs another turn. */
  backupInMs = Infinity;
  readonly #context: TurnContext;
  readonly #object: EnvironmentObject;
  readonly #references: References;

  constructor(context: TurnContext, object: EnvironmentObject, references: References) {
    this.versions = [object.metadata.resourceVersion];
    this.#context = context;
    this.#object = object;
    this.#references = references;
  }

  async run(store: OpenStore | Finding): Promise<EnvironmentStatus> {
    const outcome = 'client' in store ? await this.#synchronize(store).catch(undelivered) : { delivered: store };
    const { metadata, status: previous = {} } = this.#object;
    const status = nextStatus(previous, outcome, metadata.generation ?? 0, new Date().toISOString().replace(/\.\d+/, ''));
    if (!isDeepStrictEqual(status, previous)) await this.#report(status);
    return status;
  }

  async #report(status: EnvironmentStatus): Promise<void> {
    const { kube } = this.#context;
    const { metadata, status: previous } = this.#object;
    // A merge patch keeps the fields that it omits.
    const declared = status.declared ? { parents: null, grantedScopes: null, ...status.declared } : null;
    const patch = ({ resourceVersion }: ObjectMeta, fields: object): Promise<EnvironmentObject> =>
      kube.patch(environments, metadata, { metadata: { resourceVersion }, status: { ...fields, declared } }, 'status');
    try {
      this.versions.push((await patch(metadata, { replicationStatus: null, ...status })).metadata.resourceVersion);
    } catch (error) {
      // The object has changed meanwhile. Its next turn must still know what this one wrote, or it could not remove these variables.
      if (hasStatus(error, 409) && !isDeepStrictEqual(status.declared, previous?.declared)) {
        const newer = await kube.get(environments, metadata);
        if (newer?.metadata.uid === metadata.uid && isDeepStrictEqual(newer.status?.declared, previous?.declared))
          await patch(newer.metadata, {});
      }
      throw error;
    }
  }

  async #synchronize(store: OpenStore): Promise<Outcome> {
    const { kube, installation, log } = this.#context;
    // The Secret is read before the environment, and its version is the condition of the write. So old content never replaces newer.
    const secret = await kube.get(secrets, this.#references.target);
    if (secret !== null) this.versions.push(secret.metadata.resourceVersion);
    const target = targetOf(secret, { name: this.#references.target.name, owner: this.#object.metadata.name });
    const actor = await actorFor(store, this.#references);
    const { environment, ...declared } = await declare(
      { kube, installation, log, actor, object: this.#object, target },
      await actor.read(),
    );
    const replication = environment && { replicationStatus: replicationStatusOf(store.replication, environment.name) };
    return { ...declared, ...replication, ...(await this.#deliver(environment, secret, target).catch(undelivered)) };
  }

  async #deliver(environment: Environment | null, before: Secret | null, found: Target): Promise<Outcome> {
    const { kube, log, restarts } = this.#context;
    const { target, store, environment: name } = this.#references;
    if (environment === null)
      return {
        delivered: fails('EnvironmentMissing', `The cluster has no environment ${name}. Create it, or correct spec.name.`),
      };
    const { metadata, status = {} } = this.#object;
    const owner = metadata.name;
    const plan = planDelivery(owner, environment.variables, found);
    if (plan.kind === 'refused') return { delivered: plan.finding };
    const revision = environment.modifyRevision;
    // A deleted Secret takes its salt with it. A new hash for the same content would restart workloads.
    const hash = (before === null ? deliveredHash(status, metadata.generation ?? 0, revision) : null) ?? plan.hash;
    const receipt = { owner, hash, store };
    if (plan.kind === 'write' || !isDeepStrictEqual(receipt, receiptOf(before))) {
      const written = await applySecret(kube, { name: target, before, receipt, salt: found.salt, data: plan.data });
      this.versions.push(written.metadata.resourceVersion);
      log.info({ secret: keyOf(target), environment: name, revision }, 'delivered an environment');
    }
    const backup = await backUp(kube, this.#object, { name, revision, hash, data: plan.data });
    this.backupInMs = backup?.againMs ?? Infinity;
    return {
      delivered: plan.finding,
      ...(backup && { backedUp: backup.finding }),
      restarted: restarts.findingFor(target, receipt),
      content: { revision, hash },
    };
  }
}

function undelivered(error: unknown): Outcome {
  return { delivered: findingOf(error, 'read') };
}
