import { type Client, EnvCliError, type Environment } from '@env-cli/client';
import {
  type Declaration,
  type DeclarationPlan,
  type DeclarationRecord,
  type DeclarationWrite,
  type DeclaredValues,
  driftFinding,
  holds,
  linkRecordOf,
  marks,
  type Outcome,
  planDeclaration,
  recordsAfter,
  recordsWithEqual,
  sealedValuesToCompare,
  type Target,
} from '@env-cli/delivering';

import { KubeError } from '../kube/kube-error.ts';
import type { Kube } from '../kube/kube.ts';
import { keyOf } from '../kube/resource.ts';
import type { Log } from '../running/log.ts';
import type { Actor } from './actor.ts';
import { operationsOf } from './declaration-write.ts';
import { declaredValuesOf } from './declared-values.ts';
import { type EnvironmentObject, environments } from './environment-object.ts';
import type { Installation } from './installation.ts';
import { declarationFindingOf } from './obstacle.ts';
import { withOwnVersion } from './own-version.ts';
import { refuseLosses } from './secret-losses.ts';

interface Declaring {
  readonly kube: Kube;
  readonly installation: Installation;
  readonly log: Log;
  readonly actor: Actor;
  readonly object: EnvironmentObject;
  readonly target: Target;
}

interface Declared extends Pick<Outcome, 'declared' | 'drifted' | 'record'> {
  /** The state after the declaration. */
  readonly environment: Environment | null;
}

/** A member waits up to 3 s for a silent peer or region. */
const previewMsMax = 5_000;

/** Writes what an object declares. A refused declaration changes nothing, and the environment is still delivered. */
export async function declare(declaring: Declaring, before: Environment | null): Promise<Declared> {
  const { actor, object } = declaring;
  const { metadata, spec, status } = object;
  const declares = [spec.variables, spec.parents, spec.linkGrants, spec.syncPolicy?.providers].some((list) => list?.length);
  const isMarked = before?.labels[marks.object] === metadata.name && before.labels[marks.namespace] === metadata.namespace;
  if (!declares && !isMarked) return { environment: before, record: null };
  const place = `${actor.clusterId}/${actor.environment}`;
  const last = status?.declared?.place === place ? status.declared : null;
  try {
    const declaration = await declarationOf(declaring);
    const record = last && (await withEqualSecrets(actor, last, declaration.values, before));
    const plan = await (before === null
      ? planCreation(actor, declaration, record)
      : planChange(actor, declaration, before, record));
    const environment = plan.kind === 'write' ? await actor.read(await write(declaring, plan, before)) : before;
    if (!declares) return { environment, record: null };
    if (plan.kind === 'refused') return { environment, declared: plan.finding };
    const { values, generation, providers } = declaration;
    const variables = recordsAfter(
      { values, stored: environment?.variables ?? [], records: record?.variables ?? [] },
      plan.drifted,
      plan.kind === 'write' ? plan.set : undefined,
    );
    const next = { place, generation, providers, variables, ...linkRecordOf(declaration) };
    // A withdrawal needs the label with the revision of the creation, so a second write adds it before the object is ready.
    if (before === null && environment !== null && declaration.definition !== null) {
      const recorded = { ...object, status: { ...status, declared: next } };
      return { record: next, ...(await declare({ ...declaring, object: recorded }, environment)) };
    }
    return {
      environment,
      declared: holds('Declared', 'The cluster has accepted the declaration.'),
      drifted: driftFinding(plan.drifted),
      record: next,
    };
  } catch (error) {
    return { environment: before, declared: declarationFindingOf(error, actor.principal === null ? metadata.namespace : null) };
  }
}

async function declarationOf({ kube, installation, actor, object, target }: Declaring): Promise<Declaration> {
  const { metadata, spec } = object;
  return {
    declarer: { cluster: await installation.clusterUid(), namespace: metadata.namespace, name: metadata.name },
    environment: actor.environment,
    generation: metadata.generation ?? 0,
    values: await declaredValuesOf(kube, object),
    ...(spec.parents && { parents: spec.parents }),
    linkGrants: (spec.linkGrants ?? []).map(({ scope, variables = [] }) => ({ scope: scope === '*' ? '' : scope, variables })),
    providers: [...new Set(spec.syncPolicy?.providers)],
    drift: spec.drift ?? 'report',
    definition: spec.withdrawal === 'delete' ? await installation.definitionUid() : null,
    principal: actor.principal,
    deliveredKeys: [...target.keys].filter(([, key]) => key.managers === 'own').map(([name]) => name),
  };
}

/** A delivered key is not lost if the new environment inherits it. */
async function planCreation(
  { client, environment }: Actor,
  declaration: Declaration,
  record: DeclarationRecord | null,
): Promise<DeclarationPlan> {
  const plan = planDeclaration(declaration, null, record);
  if (plan.kind !== 'refused' || !declaration.parents?.length) return plan;
  const unguarded = planDeclaration({ ...declaration, deliveredKeys: [] }, null, record);
  if (unguarded.kind !== 'write') return plan;
  const { preview } = await client.environments.write(
    { operations: operationsOf(environment, unguarded, null) },
    { dryRun: true },
  );
  const variables = preview?.changes.find((change) => change.environment === environment)?.variables ?? [];
  const inherited = new Set(variables.filter(({ after }) => after?.origin !== undefined).map(({ name }) => name));
  // A name without a value stands for an own value, which the inherited one would replace.
  const deliveredKeys = declaration.deliveredKeys.filter((key) => !inherited.has(key) || declaration.values.has(key));
  return planDeclaration({ ...declaration, deliveredKeys }, null, record);
}

/** Reads the history only if the plan depends on the authors. */
async function planChange(
  { client }: Actor,
  declaration: Declaration,
  before: Environment,
  record: DeclarationRecord | null,
): Promise<DeclarationPlan> {
  const temporary = await temporaryNamesOf(client, before, declaration.values);
  const plan = planDeclaration(declaration, before, record, temporary);
  if (before.links === undefined || (plan.kind !== 'write' && declaration.definition === null)) return plan;
  return planDeclaration(declaration, await withOwnVersion(client, before), record, temporary);
}

/** Asks the cluster only if a declared variable has an expiry that the object does not declare. Only the home knows the returns. */
async function temporaryNamesOf({ requests }: Client, environment: Environment, values: DeclaredValues): Promise<string[]> {
  const names: string[] = [];
  const expiring = environment.variables.flatMap(({ name, expireTime }) => (expireTime && values.get(name)) ?? []);
  if (expiring.every(({ expireMs }) => expireMs !== undefined)) return names;
  try {
    for await (const { variable } of requests.temporaryValues({ scope: environment.name })) names.push(variable);
  } catch (error) {
    if (!(error instanceof EnvCliError && error.reason === 'NOT_HOME')) throw error;
  }
  return names;
}

/** A new revision of a secret need not be drift: its comment can have changed, or its value can have returned. */
async function withEqualSecrets(
  actor: Actor,
  record: DeclarationRecord,
  values: DeclaredValues,
  environment: Environment | null,
): Promise<DeclarationRecord> {
  const comparison = { values, stored: environment?.variables ?? [], records: record.variables };
  const candidates = sealedValuesToCompare(comparison);
  if (candidates.size === 0) return record;
  const { results } = await actor.client.environments.compareSecrets(actor.environment, Object.fromEntries(candidates));
  const equal = new Set(results.filter(({ match }) => match === 'equal').map(({ name }) => name));
  return { ...record, variables: recordsWithEqual(comparison, equal) };
}

/** Returns the revision of the write. */
async function write(
  { kube, log, actor, object }: Declaring,
  plan: DeclarationWrite,
  before: Environment | null,
): Promise<number> {
  const { metadata } = object;
  refuseLosses(plan.set, before);
  // A second leader can have written a newer generation before this process read the environment.
  if ((await kube.get(environments, metadata))?.metadata.resourceVersion !== metadata.resourceVersion)
    throw new KubeError(`declaration of ${keyOf(metadata)}`, 409, { reason: 'Conflict' });
  const { client, environment } = actor;
  const operations = operationsOf(environment, plan, before);
  const conditions = [{ kind: 'at-revision', environment, revision: before?.modifyRevision ?? 0 }] as const;
  // As with `env-cli link revoke`, a dependent cannot prevent the loss of its grant.
  const options = { reason: `kubernetes ${keyOf(metadata)}`, ...(plan.links.narrows && { freezeDependents: true }) };
  const place = { object: keyOf(metadata), environment };
  const tried = await client.environments
    .write({ operations, conditions }, { ...options, dryRun: true, timeoutMs: previewMsMax })
    .catch(() => null);
  for (const { code, variables, message } of tried?.preview?.warnings ?? []) log.warn({ ...place, code, variables }, message);
  const { revision, dependents } = await client.environments.write({ operations, conditions }, options);
  if (tried === null) log.warn(place, 'the declaration was written without a check for warnings, because its preview failed');
  if (dependents?.frozen)
    log.warn(
      { ...place, frozenCount: dependents.frozen },
      "the declaration froze dependents, whose Secrets keep their earlier content. Run 'env-cli check', and repair their links",
    );
  return revision;
}
