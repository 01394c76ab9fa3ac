import type { Client, Environment } from '@env-cli/client';
import { isDeclaredByOperator, setLabel } from '@env-cli/editing';

import { refusedError } from '../../errors/cli-error.ts';
import { type EnvironmentManifest, type Manifest, type MirrorManifest } from '../../manifest-format/manifest.ts';
import { ifPermitted } from '../../writing/rights.ts';
import { environmentStepOf } from './environment-step.ts';
import { type GuardedManifest, guardManifest, lossOf } from './guarded-manifest.ts';
import { locatedError, locatedSchemaError } from './located-error.ts';
import { mirrorStepOf } from './mirror-step.ts';
import type { Doubt, MirrorStep, Plan, PlanFlags, SchemaStep } from './plan.ts';
import { brakeOf, deletionOf, foreignNamesOf } from './prune.ts';
import { schemaStepOf } from './schema-step.ts';
import { inLinkOrder } from './step-order.ts';
import { temporariesOf } from './temporary-step.ts';
import { candidatesOf, ownVariables } from './variable-step.ts';

/** Number of environments whose secrets are compared at the same time. */
const comparisonsMax = 8;
const strong = { consistency: 'strong', view: 'masked' } as const;

/** Compares manifests with the cluster. Writes nothing, and reads no secrets except declared templates. */
export async function makePlan(client: Client, manifests: readonly Manifest[], flags: PlanFlags, now: Date): Promise<Plan> {
  const declared = manifests.filter((manifest) => manifest.kind === 'Environment');
  const mirrors = manifests.filter((manifest) => manifest.kind === 'Mirror');
  const schemas: SchemaStep[] = [];
  for (const manifest of manifests.filter((each) => each.kind === 'Schema')) {
    const step = await schemaStepOf(client, manifest).catch((error: unknown) => {
      throw locatedSchemaError(error, manifest, now);
    });
    if (step !== null) schemas.push(step);
  }
  return { schemas, ...(await planEnvironments(client, declared, flags, now)), mirrors: await planMirrors(client, mirrors, now) };
}

async function planEnvironments(
  client: Client,
  manifests: readonly EnvironmentManifest[],
  flags: PlanFlags,
  now: Date,
): Promise<Pick<Plan, 'environments' | 'brake' | 'doubts' | 'warnings' | 'keptCount'>> {
  const names = new Set(manifests.map(({ name }) => name));
  const found = names.size === 0 ? [] : (await client.environments.batchGet([...names], strong)).environments;
  const byName = new Map(found.map((environment) => [environment.name, requireHeld(environment)]));
  const doubtsOf = new Map<string, readonly Doubt[]>();
  const guards = new Map<string, GuardedManifest>();
  const stepOf = async (manifest: EnvironmentManifest) => {
    const masked = byName.get(manifest.name);
    const current = masked === undefined ? null : await withTemplates(client, manifest, masked);
    const candidates = candidatesOf(manifest, current);
    const locate = (error: unknown): never => {
      throw locatedError(error, manifest.source, now);
    };
    const { results: comparisons } =
      Object.keys(candidates).length === 0
        ? { results: [] }
        : await client.environments.compareSecrets(manifest.name, candidates).catch(locate);
    const { names: temporary, doubts } = await temporariesOf(client, manifest, current, now).catch(locate);
    const guard = await guardManifest(client, manifest, current, flags).catch(locate);
    guards.set(manifest.name, guard);
    const step = environmentStepOf(guard.manifest, current, { comparisons, temporary }, flags);
    doubtsOf.set(
      manifest.name,
      doubts.filter(({ item: { key } }) => !step?.items.some((item) => item.key === key)),
    );
    return step;
  };
  const steps = [];
  for (let at = 0; at < manifests.length; at += comparisonsMax) {
    steps.push(...(await Promise.all(manifests.slice(at, at + comparisonsMax).map(stepOf))).filter((step) => step !== null));
  }
  const doubts = manifests.flatMap(({ name }) => doubtsOf.get(name) ?? []);
  const guarded = manifests.map(({ name }) => guards.get(name)!);
  const [warnings, loss] = [guarded.flatMap((each) => each.warnings), lossOf(guarded)];
  const keptCount = guarded.reduce((sum, each) => sum + each.keptCount, 0);
  if (flags.prune !== true || flags.set === undefined)
    return { environments: inLinkOrder(steps, manifests, found), doubts, warnings, keptCount, brake: loss };

  const labelled = await environmentsOfSet(client, flags.set);
  const undeclared = labelled.map(({ name }) => name).filter((name) => !names.has(name));
  const foreign = await foreignNamesOf(client, { surplus: undeclared, declared: names });
  for (const name of foreign)
    warnings.push(
      `Warning: ${name} is not pruned, because you have no right to delete it. Ask its editors to remove the label ${setLabel}.`,
    );
  const owned = labelled.filter(({ name }) => !foreign.has(name)).map(requireHeld);
  const surplus = owned.filter(({ name }) => !names.has(name));
  // A list of names does not show the sources of templates.
  const deleted =
    flags.split === true && surplus.length > 1
      ? (
          await client.environments.batchGet(
            surplus.map(({ name }) => name),
            strong,
          )
        ).environments
      : [];
  const environments = inLinkOrder([...steps, ...surplus.map(deletionOf)], manifests, [...found, ...deleted]);
  const variables = owned.reduce((sum, { name }) => sum + ownVariables(byName.get(name)).length, 0);
  return {
    environments,
    doubts,
    warnings,
    keptCount,
    brake: loss ?? brakeOf(environments, { environments: owned.length, variables }, flags.deleteBrake),
  };
}

/** The masked view hides the string of a template whose result is secret. */
async function withTemplates(client: Client, manifest: EnvironmentManifest, masked: Environment): Promise<Environment> {
  const declared = new Set(
    manifest.variables?.filter(({ update }) => update !== null && 'template' in update).map(({ name }) => name),
  );
  const variables = ownVariables(masked)
    .filter(({ name, template }) => template?.text === null && declared.has(name))
    .map(({ name }) => name);
  if (variables.length === 0) return masked;
  const response = await ifPermitted(client, 'reveal', masked.name, () =>
    client.environments.get(masked.name, { ...strong, view: 'full', variables }),
  );
  const revealed = new Map(response?.environment.variables.map((variable) => [variable.name, variable]));
  return { ...masked, variables: masked.variables.map((variable) => revealed.get(variable.name) ?? variable) };
}

/** An environment that has moved to Kubernetes keeps the label of its set, but no longer belongs to it. */
async function environmentsOfSet({ environments }: Client, set: string): Promise<readonly Environment[]> {
  const owned: Environment[] = [];
  for await (const environment of environments.list({ ...strong, selector: `${setLabel}=${set}`, namesOnly: true })) {
    if (!isDeclaredByOperator(environment)) owned.push(environment);
  }
  return owned;
}

async function planMirrors({ mirrors }: Client, manifests: readonly MirrorManifest[], now: Date): Promise<readonly MirrorStep[]> {
  const steps: MirrorStep[] = [];
  for (const manifest of manifests) {
    const preview = await mirrors.preview(manifest.definition).catch((error: unknown) => {
      throw locatedError(error, manifest.source, now);
    });
    const step = mirrorStepOf(manifest, preview);
    if (step !== null) steps.push(step);
  }
  return steps.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** A mirror to workloads can name another mirror, which should exist first. */
function rankOf({ manifest }: MirrorStep): number {
  return 'secretsFrom' in manifest.definition.target ? 1 : 0;
}

/** The conditions of a plan are revisions of the called region. */
function requireHeld(environment: Environment): Environment {
  const { name, home } = environment;
  if (home === undefined) return environment;
  throw refusedError(
    `${name} is in a spread placement, and this region does not hold it. Use its manifest in the region ${home}.`,
  );
}
