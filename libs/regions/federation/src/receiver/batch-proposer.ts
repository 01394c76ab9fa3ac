import { entryLimits, rowsOfBytes, type TakeChangesBody, type TakenChange } from '@env-cli/environments';
import { readProgress, type VariableContent } from '@env-cli/keyspace';
import { coversName, type MirrorRow, readMirrors } from '@env-cli/mirroring';
import { type Placement } from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

import { batchesOf, positionBefore, type RowLimit } from '../batches.ts';
import { type LocalRegion, requireAccepted } from '../local-region.ts';
import type { SentChange, SentVariable } from '../messages.ts';
import type { Sealer, ValuePlace } from '../ports.ts';
import { RegionError } from '../region-error.ts';

/** The work of the batches that wait for their result. Writes of this region queue behind them. */
const pendingRowsMax = 3_000;
/** A batch counts as at least this work, which limits their number. */
const batchRowsMin = 16;
const bytesPerPendingRow = 2 * 1024;
/** The time for which the list of mirrors is used. An outdated list only makes an entry take longer. */
const mirrorsMsMax = 1_000;

export interface BatchTarget {
  readonly placement: Placement;
  readonly token: number;
}

/** Encrypts and proposes the batches of one feed, without waiting for the previous one. */
export class BatchProposer {
  /** Aborts with the error of the first batch that failed. All later ones fail too, because of their tokens. */
  readonly failure = new AbortController();
  /** The placements of a batch that the quota refused. */
  withoutSpace: readonly number[] = [];
  /** The token of the last batch that was applied. */
  appliedToken: number | null = null;
  readonly #local: LocalRegion;
  readonly #namespaces: ReadonlyMap<number, string>;
  readonly #pending: { readonly rows: number; readonly done: Promise<void> }[] = [];
  readonly #limit: RowLimit<SentChange> = { rowsMax: entryLimits.commandRowsMax - 1, rowsOf: (change) => this.#rowsOf(change) };
  #pendingRows = 0;
  #placements: TakeChangesBody['placements'];
  #mirrors = { rows: [] as readonly MirrorRow[], version: -1, atMs: -Infinity };

  constructor(local: LocalRegion, targets: readonly BatchTarget[]) {
    this.#local = local;
    this.#namespaces = new Map(targets.map(({ placement }) => [placement.id, placement.namespace]));
    this.#placements = targets.map(({ placement, token }) => ({ id: placement.id, token }));
  }

  async changes(changes: readonly SentChange[], position: number): Promise<void> {
    const batches = await this.#batchesOf(changes);
    for (const [at, batch] of batches.entries())
      await this.#propose(batch, { position: positionBefore(batches[at + 1], position) });
  }

  /** `states` are sorted by name, and cover the names up to `upTo`. */
  async states(states: readonly SentChange[], upTo: string | null): Promise<void> {
    const batches = await this.#batchesOf(states);
    for (const batch of batches) await this.#propose(batch, { name: batch === batches.at(-1) ? upTo : batch.at(-1)!.name });
  }

  /** Waits for all results. Never rejects. */
  async settled(): Promise<void> {
    await this.#waitUntil(0);
  }

  async #batchesOf(changes: readonly SentChange[]): Promise<(readonly SentChange[])[]> {
    const { member, clock } = this.#local.ports;
    const atMs = clock.monotonicMs();
    if (atMs - this.#mirrors.atMs > mirrorsMsMax) {
      this.#mirrors = await member.read('any', (tables) => {
        const version = readProgress(tables).mirrorsVersion;
        return { rows: version === this.#mirrors.version ? this.#mirrors.rows : readMirrors(tables, null), version, atMs };
      });
    }
    return batchesOf(changes, this.#limit);
  }

  #rowsOf({ placement, name, kind, links, environmentBytes }: SentChange): number {
    let rows = 2 * rowsOfBytes(environmentBytes);
    // The rows of the index. An update rarely changes them.
    if (kind !== 'updated' && links?.parents) rows += 2 + links.parents.length;
    for (const { namespace, definition } of this.#mirrors.rows)
      if (namespace === this.#namespaces.get(placement) && coversName(definition, name)) rows++;
    return rows;
  }

  async #propose(batch: readonly SentChange[], reaches: TakeChangesBody['reaches']): Promise<void> {
    await this.#waitUntil(pendingRowsMax);
    this.failure.signal.throwIfAborted();
    const sealedCount = sum(batch, ({ variables }) => sum(variables, sealCountOf));
    const seal = sealedCount === 0 ? null : await this.#local.ports.keys.sealer(sealedCount);
    const changes = batch.map((change) => takenChange(change, this.#namespaces.get(change.placement) ?? '', seal));
    const rows = Math.min(
      this.#limit.rowsMax,
      Math.max(
        1,
        sum(batch, (change) => this.#rowsOf(change)),
      ),
    );
    const token = this.#local.randomId();
    const done = this.#commit({ kind: 'take-changes', placements: this.#placements, token, reaches, rows, changes });
    this.#placements = this.#placements.map(({ id }) => ({ id, token }));
    const weight = Math.max(batchRowsMin, rows, Math.ceil(sum(batch, ({ bytes }) => bytes) / bytesPerPendingRow));
    this.#pending.push({ rows: weight, done });
    this.#pendingRows += weight;
  }

  async #commit(body: TakeChangesBody): Promise<void> {
    try {
      const result = await this.#local.ports.member.propose(body);
      if (result.kind === 'refused' && result.refusal.code === 'no-space')
        this.withoutSpace = body.changes.map(({ placement }) => placement);
      requireAccepted(result);
      this.appliedToken = body.token;
    } catch (error) {
      this.failure.abort(error);
    }
  }

  async #waitUntil(pendingRows: number): Promise<void> {
    while (this.#pendingRows > pendingRows) {
      const { rows, done } = this.#pending.shift()!;
      await done;
      this.#pendingRows -= rows;
    }
  }
}

/** The literal characters of a template are encrypted, because a later part can make the variable secret. */
export function needsSeal({ secret, isEncrypted, details }: SentVariable): boolean {
  return secret || isEncrypted || details?.template != null;
}

function sealCountOf(variable: SentVariable): number {
  return Number(needsSeal(variable)) + sum(variable.details?.template?.parts ?? [], sealCountOf);
}

/** Encrypts a value of another region and its parts with the keys of this one, each for its origin. */
export function takenVariable(variable: SentVariable, place: Omit<ValuePlace, 'variable'>, seal: Sealer | null): VariableContent {
  const { name, secret, isEncrypted, type, details } = variable;
  const bytes = encodeUtf8(variable.value);
  const origin = { namespace: place.namespace, environment: details?.origin || place.environment, variable: name };
  const { value, hash } = needsSeal(variable)
    ? seal!(origin, bytes, !secret && !isEncrypted)
    : ({ value: { kind: 'plain', bytes }, hash: null } as const);
  const taken = { name, secret, type, value, hash, comment: encodeUtf8(variable.comment) };
  if (details === undefined) return taken;
  // Apply cannot check this, because it has only the ciphertext.
  if (details.template?.references.some(({ at }) => ((bytes[at] ?? 0) & 0xc0) === 0x80))
    throw new RegionError('rejected', 'another region sent a template with a reference within a character');
  const template = details.template && {
    ...details.template,
    parts: details.template.parts.map((part) => takenVariable(part, place, seal)),
  };
  return { ...taken, details: { ...details, template } };
}

function takenChange(change: SentChange, namespace: string, seal: Sealer | null): TakenChange {
  const place = { namespace, environment: change.name };
  const variables = change.variables.map((variable) => takenVariable(variable, place, seal));
  return { ...change, reason: encodeUtf8(change.reason), description: encodeUtf8(change.description), variables };
}

function sum<T>(items: readonly T[], numberOf: (item: T) => number): number {
  return items.reduce((total, item) => total + numberOf(item), 0);
}
