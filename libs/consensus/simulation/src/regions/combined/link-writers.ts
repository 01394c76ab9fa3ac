import type { Operation, SchemaPolicy } from '@env-cli/environments';

import type { Cluster } from '../cluster.ts';
import { namespace, setOf } from '../commands.ts';
import { grantOf, templateOf } from '../linked/linked-world.ts';
import type { World } from '../world.ts';
import { liveIn } from '../write-record.ts';
import { isHomeOf } from '../writers.ts';

/** Each is one segment below a prefix, so that its environments are in one slot of a spread placement. */
export const linkedFolders = ['pay/l/', 'shop/l/'] as const;
/** A fill brings one dependent before the base, and two after it. */
export const dependents = ['a', 'n', 'z'] as const;

const anyValue = { type: null, min: '', max: '', allowed: [], pattern: '', local: false, maxAgeMs: 0, description: '' } as const;

/** Clients that use parents, templates, link grants, schemas and secret marks. No two writes have the same result. */
export class LinkWriters {
  readonly #world: World;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  writeAny(): void {
    const { clusters, scheduler } = this.#world;
    const { random } = scheduler;
    const folder = random.pick([...linkedFolders, linkedFolders[0]]);
    const homes = clusters.filter((cluster) => cluster.isRunning && isHomeOf(cluster, `${folder}base`));
    if (homes.length === 0) return;
    const cluster = random.pick(homes);
    if (random.chance(0.08)) return this.#changeSchema(cluster, folder);
    const options = { freezes: random.chance(0.5), isAtomic: false, checks: [] };
    for (const operations of this.#writesOn(cluster, folder)) this.#world.write(cluster.name, operations, options);
  }

  #writesOn(cluster: Cluster, folder: string): Operation[][] {
    const { random } = this.#world.scheduler;
    const [base, environment] = [`${folder}base`, folder + random.pick(dependents)];
    const set = (name: string, variable: string): Operation => setOf(name, variable, `${name} ${++this.#count}`);
    const inherit = (name: string): Operation[] => [
      set(name, 'OWN'),
      { kind: 'set-parents', environment: name, parents: [base] },
    ];
    if (liveIn(cluster, base) === null)
      return [[set(base, 'KEY'), set(base, 'POOL'), grantOf(base)], ...dependents.map((each) => inherit(folder + each))];
    const marked = random.pick([base, base, environment]);
    return random.pick<() => Operation[][]>([
      () => [[set(base, 'KEY'), grantOf(base)]],
      () => [[set(base, 'KEY')]],
      () => [[set(base, 'POOL')]],
      () => [[set(environment, 'KEY')]],
      () => [inherit(environment)],
      () => [[set(environment, 'OWN'), templateOf(cluster, environment, `${environment} \${KEY}`)]],
      () => [[set(environment, 'OWN'), { kind: 'set-parents', environment, parents: [] }]],
      () => [[{ kind: 'delete', environment: random.chance(0.2) ? base : environment }]],
      () => [[set(base, 'POOL'), grantOf(base, [environment])]],
      () => [[...markOf(cluster, marked), set(marked, 'OWN')]],
      () => [
        [...markOf(cluster, marked), set(marked, 'OWN')],
        [{ kind: 'unset', environment: marked, variables: ['KEY'] }, set(marked, 'OWN')],
      ],
    ])();
  }

  #changeSchema(cluster: Cluster, scope: string): void {
    const { random } = this.#world.scheduler;
    const name = scope.split('/')[0]!;
    const rule = { ...anyValue, name: random.pick(['KEY', 'POOL']), required: true, secret: false };
    const policy: SchemaPolicy = { kind: 'schema', name, scope, partial: [], closed: false, variables: [rule] };
    cluster.commit({ kind: 'set-policy', name, policy: random.chance(0.3) ? null : policy, scopeBefore: scope });
  }
}

/** Makes the own plain value of `KEY` a secret, if there is one. */
function markOf(cluster: Cluster, environment: string): Operation[] {
  const key = liveIn(cluster, environment)?.variable('KEY');
  if (!key || key.secret || (key.details?.origin || environment) !== environment) return [];
  const place = { namespace, environment, variable: 'KEY' };
  return [setOf(environment, 'KEY', '', { secret: true, ...cluster.keys.seal(place, cluster.keys.open(place, key)) })];
}
