import { entryLimits, nextDue } from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';

import { ballastBytes } from './members.ts';
import type { Edit } from './model-draft.ts';
import { previewed } from './proposals.ts';
import { readEnvironment, requireEqual } from './views.ts';
import { bases, grantOf, setOf, type Workload, writeOf } from './workload.ts';
import type { LinkWorld } from './world.ts';

type Step = (world: LinkWorld, workload: Workload) => void;

const childrenPerWrite = 40;
/** More than the commands of one pass over all dependents. */
const busyWrites = 5;

/** Creates bases, and children that inherit from the first one directly or in a diamond, or refer to it. */
export function populate(world: LinkWorld, children: readonly string[]): void {
  const [a, b, c] = bases;
  const write = (edits: readonly Edit[]): void => void world.submit(world.proposalOf(writeOf(...edits)));
  write([setOf(a, 'A', '1'), setOf(a, 'B', '2', { secret: true }), grantOf(a), ...childOf(b, [a]), ...childOf(c, [a])]);
  const edits = children.map((name, at) => childOf(name, [[a], [b, c], []][at % 3]!));
  while (edits.length > 0) write(edits.splice(0, childrenPerWrite).flat());
}

function childOf(environment: string, parents: readonly string[]): Edit[] {
  const template = parents.length > 0 ? `${environment}:\${A}` : '${base/a:B}:${base/b:C}';
  return [
    setOf(environment, 'C', template, { isTemplate: true }),
    { kind: 'set-parents', environment, parents },
    grantOf(environment),
  ];
}

function resolveNext(world: LinkWorld): void {
  const due = world.dueIn(world.tables);
  if (due !== null) world.submit(due);
}

/** The steps of clients, workers and faults, each with its weight. */
export const steps: Readonly<Record<string, readonly [weight: number, step: Step]>> = {
  write: [22, (world, workload) => world.submit(world.proposalOf(workload.write()))],
  'flat write': [2, (world, workload) => world.submit(world.proposalOf(workload.flatWrite()))],
  'new source': [1, addSource],
  schema: [3, (world, workload) => world.submit({ body: workload.policy() })],
  'due worker': [7, resolveNext],
  'new link grants': [2, (world, { random }) => world.submit(world.proposalOf(writeOf(grantOf(random.pick(bases)))))],
  'crowded entry': [2, (world, workload) => world.submit(world.proposalOf(workload.write()), workload.random.pick([8, 12]))],
  'busy source': [1, changeOften],
  'second due worker': [3, prepareResolve],
  'late proposal': [3, submitDelayed],
  'revocation after a preview': [1, afterPreview((world, workload) => world.submit(world.proposalOf(workload.revocation())))],
  'schema after a preview': [1, afterPreview((world, workload) => world.submit({ body: workload.policy() }))],
  'leader change': [1, ({ members }) => members.changeLeader()],
  'catch-up': [2, ({ members }) => members.catchUp()],
  restart: [1, ({ members }) => members.restartFollower()],
  snapshot: [1, ({ members }) => members.installSnapshot()],
  compaction: [1, compact],
  'full quota': [1, fillQuota],
  reseal: [2, reseal],
};

const weighted = Object.entries(steps).flatMap(([name, [weight]]) => Array.from({ length: weight }, () => name));

export function takeStep(world: LinkWorld, workload: Workload): void {
  const name = workload.random.pick(weighted);
  world.count(nextDue(world.tables) === null ? name : `${name} during a propagation`);
  steps[name]![1](world, workload);
}

/** A base gets a parent, which only later has a link grant for the children. */
function addSource(world: LinkWorld, { random }: Workload): void {
  const [environment, source] = [random.pick(bases), `base/new-${random.below(2)}`];
  const grant = {
    kind: 'link-grants',
    environment: source,
    give: [{ scope: 'base/', variables: [] }],
    revoke: [],
    replaces: true,
  } as const;
  const write = writeOf(setOf(source, 'A', '7'), grant, { kind: 'set-parents', environment, parents: [source] });
  world.submit(world.proposalOf({ ...write, freezes: true }));
  world.delayed.push(world.proposalOf(writeOf(grantOf(source))));
}

function changeOften(world: LinkWorld): void {
  for (let left = busyWrites; left > 0; left--) {
    world.submit(world.proposalOf(writeOf(setOf(bases[0], 'A', '7'.repeat(left)))));
    resolveNext(world);
  }
}

/** The worker of a former leader reads either state, and its command arrives later. */
function prepareResolve(world: LinkWorld, { random }: Workload): void {
  const { tables } = random.pick([world.members.leader, world.members.follower]);
  const due = world.dueIn(tables);
  if (due !== null) world.delayed.push(previewed(due, tables));
}

function submitDelayed(world: LinkWorld): void {
  for (const proposal of world.delayed.splice(0).toReversed()) world.submit(proposal);
}

/** Takes a step between the previews of a write and a `resolve`, and their entries. */
function afterPreview(step: Step): Step {
  return (world, workload) => {
    const proposals = [world.dueIn(world.tables), world.proposalOf(workload.write())]
      .filter((proposal) => proposal !== null)
      .map((proposal) => previewed(proposal, world.tables));
    step(world, workload);
    for (const proposal of proposals) world.submit(proposal);
  };
}

function compact(world: LinkWorld, workload: Workload): void {
  world.history.checkPast(world.tables, workload.environment());
  const revisions = [...world.model.past.keys()].filter((revision) => revision > 0);
  world.submit({ body: { kind: 'compact', revision: toRevision(workload.random.pick(revisions)) } });
}

function fillQuota(world: LinkWorld, workload: Workload): void {
  world.submit({ body: { kind: 'set-quota', quotaBytes: ballastBytes } });
  world.submit(world.proposalOf(workload.random.chance(0.2) ? workload.revocation() : workload.write()));
  resolveNext(world);
  world.submit({ body: { kind: 'set-quota', quotaBytes: 2 * ballastBytes } });
}

function reseal(world: LinkWorld, workload: Workload): void {
  const { sealer, tables } = world;
  sealer.keyId++;
  const row = readEnvironment(tables, workload.environment());
  const values = row === null ? [] : sealer.resealed(row);
  if (row === null || values.length === 0 || values.length > entryLimits.resealedValuesMax) return;
  if (workload.random.chance(0.4)) world.delayed.push({ body: { kind: 'reseal', values } });
  else {
    world.submit({ body: { kind: 'reseal', values } });
    requireEqual('a reseal replaces each part', row.name, sealer.resealed(readEnvironment(tables, row.name)!).length, 0);
  }
}
