import { type CommandResult, findRequest, type Operation, type WriteBody } from '@env-cli/environments';
import { encodeProgress, type MemoryTables, metaKeys, readProgress } from '@env-cli/keyspace';
import { ByteWriter } from '@env-cli/support';

import type { Applied, Cluster } from '../cluster.ts';
import { CombinedWorld } from '../combined/combined-world.ts';
import { linkedFolders } from '../combined/link-writers.ts';
import type { Backup } from '../world.ts';
import { LeaderWorker, tasksOf } from './leader-worker.ts';
import { ProtectedClients } from './protected-clients.ts';
import { ProtectionChecks } from './protection-checks.ts';
import { ballastBytes, setQuota } from './quota.ts';
import { type Change, copyOf, emptyModel, type Observed, type RegionModel, viewOf } from './region-model.ts';
import { checkOutdated, checkRequests } from './request-checks.ts';
import { checkRows, checkWaiting } from './row-checks.ts';
import { checkTemporaryValues } from './temporary-checks.ts';
import { checkThawed, checkWrites } from './write-checks.ts';

/** The clients act for this long after each step of the other writers. */
const actionsMs = 2_000;
const pauseMsMax = 60;

/** Refusals that the writes of the combined world do not get. */
const ownRefusals: ReadonlySet<string> = new Set(['protected', 'source-unprotected', 'compacted', 'invalid']);
const ownKinds: ReadonlySet<string> = new Set([
  'set-protections',
  'submit-request',
  'approve-request',
  'close-request',
  'run-request',
  'revert',
]);

/** The combined world with protections, change requests and temporary values. */
export class ProtectedWorld extends CombinedWorld {
  readonly worker = new LeaderWorker(this);
  readonly #clients = new ProtectedClients(this);
  readonly #protections = new ProtectionChecks();
  readonly #models = new Map<Cluster | Backup, RegionModel>();
  /** The model for the cluster that starts next. */
  #restored: RegionModel | null = null;
  #actsUntilMs: number | null = null;

  constructor(seed: number, trace?: (line: string) => void) {
    super(seed, trace);
    this.scheduler.spawn(this.worker.run());
  }

  override work(): void {
    super.work();
    const { scheduler } = this;
    if (this.#actsUntilMs === null) scheduler.after(1, () => this.#act());
    this.#actsUntilMs = scheduler.nowMs + actionsMs;
  }

  override write(name: string, operations: readonly Operation[], options?: WriteBody['options']): CommandResult {
    const result = super.write(name, operations, options);
    if (result.kind === 'refused' && result.refusal.code === 'protected')
      this.#clients.retry(this.cluster(name), { kind: 'write', conditions: [], operations, ...(options && { options }) });
    return result;
  }

  override backup(name: string): Backup {
    const backup = super.backup(name);
    this.#models.set(backup, copyOf(this.#modelOf(this.cluster(name))));
    return backup;
  }

  override restore(backup: Backup): void {
    this.#restored = copyOf(this.#models.get(backup)!);
    super.restore(backup);
  }

  protected override prepare(tables: MemoryTables): void {
    const progress = readProgress(tables);
    tables.put(
      'meta',
      metaKeys.progress,
      encodeProgress(new ByteWriter(), { ...progress, stateBytes: progress.stateBytes + ballastBytes }),
    );
  }

  protected override check(applied: Applied): void {
    const { cluster, body, result } = applied;
    const code = result.kind === 'refused' ? result.refusal.code : null;
    if (code !== null && isOwnRefusal(body, code)) this.scheduler.count(`${body.kind} refused: ${code}`);
    else super.check(applied);
    const observed = this.#observed(applied);
    const { model, changes } = observed;
    checkRequests(observed);
    checkWrites(observed);
    checkTemporaryValues(observed);
    this.#protections.check(observed);
    for (const { name, after } of changes) model.views.set(name, after);
    if (code !== null || !(changes.length > 0 || ownKinds.has(body.kind) || body.kind === 'restore')) return;
    checkWaiting(cluster, model);
    checkOutdated(observed);
    if (body.kind === 'set-protections' && result.kind === 'applied') checkThawed(cluster, model);
    if (this.scheduler.random.chance(0.2)) checkRows(cluster);
  }

  protected override checkRest(): string | null {
    const running = this.clusters.filter(({ isRunning }) => isRunning);
    // A backup can have been taken at the quota.
    for (const cluster of running) setQuota(cluster, 'free');
    const busy = running.find(({ first, wallMs }) => tasksOf(first, wallMs).length > 0);
    const unrest = busy === undefined ? super.checkRest() : `${busy.name} has a due request or revert`;
    for (const cluster of unrest === null ? running : []) {
      checkThawed(cluster, this.#modelOf(cluster));
      checkRows(cluster);
    }
    return unrest;
  }

  #act(): void {
    const { scheduler } = this;
    this.#clients.act();
    if (scheduler.nowMs < this.#actsUntilMs!) scheduler.after(scheduler.random.below(pauseMsMax), () => this.#act());
    else this.#actsUntilMs = null;
  }

  #observed(applied: Applied): Observed {
    const { cluster, body } = applied;
    const [model, history] = [this.#modelOf(cluster), this.record.of(cluster)];
    const changes: Change[] = [];
    for (const [name, steps] of history.revision > model.revision ? history.steps : [])
      if (steps.at(-1)!.revision > model.revision && isInFolders(name))
        changes.push({ name, before: model.views.get(name) ?? null, after: viewOf(cluster, name) });
    model.revision = history.revision;
    let write = body.kind === 'write' ? body : null;
    if (body.kind === 'run-request' && findRequest(cluster.first.tables, body.number)?.closure?.kind === 'applied')
      write = model.requests.get(body.number)?.write ?? null;
    return { ...applied, model, changes, write, count: (situation) => this.scheduler.count(situation) };
  }

  #modelOf(cluster: Cluster): RegionModel {
    if (!this.#models.has(cluster)) {
      this.#models.set(cluster, this.#restored ?? emptyModel());
      this.#restored = null;
    }
    return this.#models.get(cluster)!;
  }
}

/** Whether the checks of the combined world would reject a refusal that is correct here. */
function isOwnRefusal(body: Applied['body'], code: string): boolean {
  if (code === 'no-space' || ownKinds.has(body.kind) || (body.kind === 'set-policy' && body.name === '')) return true;
  const isWatched = body.kind === 'write' && body.operations.some(({ environment }) => isInFolders(environment));
  return isWatched && (ownRefusals.has(code) || body.options === undefined);
}

function isInFolders(name: string): boolean {
  return linkedFolders.some((folder) => name.startsWith(folder));
}
