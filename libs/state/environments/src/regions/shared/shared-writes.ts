import { type EnvironmentReader, environmentAfter, type NetChange } from '@env-cli/keyspace';
import {
  type ConflictId,
  type CrdtEnvironment,
  descriptionKey,
  differingKeys,
  existenceKey,
  labelKeyPrefix,
  placedAt,
  type RegisterValues,
  sharedLimits,
  valuesOf,
} from '@env-cli/regions';
import { decodeUtf8, unreachable } from '@env-cli/support';

import type { Command, WriteBody } from '../../commands/command.ts';
import type { Operation } from '../../commands/operation.ts';
import type { Refusal } from '../../results/command-refusal.ts';
import { type Loaded, type SharedContext, SharedPlacement } from './shared-placement.ts';

/** This many registers take as long as one row. */
const registersPerRow = 16;

/** The work for the registers of one environment, besides that for its row. */
export function rowsOfRegisters({ writes }: CrdtEnvironment): number {
  return 2 + Math.floor(writes.reduce((count, { registers }) => count + registers.size, 0) / registersPerRow);
}

/** The first limit of shared environments that one exceeds. */
export function excessOf(
  environment: EnvironmentReader,
): Pick<Extract<Refusal, { code: 'too-large' }>, 'limit' | 'max' | 'actual'> | null {
  const { sharedVariablesMax, sharedBytesMax } = sharedLimits;
  const { variableCount, lengthBytes } = environment;
  if (variableCount > sharedVariablesMax) return { limit: 'sharedVariablesMax', max: sharedVariablesMax, actual: variableCount };
  return lengthBytes > sharedBytesMax ? { limit: 'sharedBytesMax', max: sharedBytesMax, actual: lengthBytes } : null;
}

/** A write can always settle a merged environment, however many registers it has. */
const environmentRowsMax = 256;

/** The registers that one write of a client changes. */
export class SharedWrites {
  /** Their work. */
  rows = 0;
  readonly #context: SharedContext;
  readonly #prepared = new Map<number, { readonly shared: SharedPlacement; readonly changed: Loaded[] }>();

  constructor(context: SharedContext) {
    this.#context = context;
  }

  /** Call it before the environments change. It stores nothing. */
  prepare(
    { namespace, principal, reason }: Pick<Command, 'namespace' | 'principal' | 'reason'>,
    { operations }: WriteBody,
    changes: readonly NetChange[],
  ): Refusal | null {
    const { federation, transaction } = this.#context;
    const revision = transaction.progress.revision + Number(changes.length > 0);
    for (const name of new Set(operations.map(({ environment }) => environment))) {
      const placed = placedAt(federation, namespace, name);
      if (placed?.holding.kind !== 'shared') continue;
      const { placement, holding } = placed;
      const prepared = this.#prepared.get(placement.id) ?? {
        shared: new SharedPlacement(this.#context, placement, holding),
        changed: [],
      };
      this.#prepared.set(placement.id, prepared);
      const { shared, changed } = prepared;
      const own = operations.filter(({ environment }) => environment === name);
      const net = changes.find((change) => change.name === name);
      const environment = net === undefined ? shared.live(name) : environmentAfter(net);
      const after = valuesOf(environment);
      const before = shared.load(name);
      const change = {
        after,
        keys: [...differingKeys(before.values, after), ...own.flatMap((each) => keysOf(each, after))],
        deletes: own.some(({ kind }) => kind === 'delete'),
      };
      const state = shared
        .resolve(before.state)
        .written(shared.nextWrite({ principal, reason: decodeUtf8(reason), revision }), change);
      // A merge can exceed the limits, so removals are always accepted.
      const removes =
        environment === null || own.every((each) => each.kind === 'unset' || (each.kind === 'label' && each.set.length === 0));
      const excess =
        (removes ? null : (excessOf(environment) ?? excessOfWriter(state, holding.writer))) ?? excessOfKeys(before.state, state);
      if (excess !== null) return { code: 'too-large', field: `operations[${operations.indexOf(own.at(-1)!)}]`, ...excess };
      changed.push({ ...before, state });
      this.rows += Math.min(rowsOfRegisters(state), environmentRowsMax);
    }
    return null;
  }

  /** Call it after the environments have changed. */
  store(): void {
    for (const { shared, changed } of this.#prepared.values()) {
      shared.store(changed);
      shared.save();
    }
  }
}

/** Dismisses a conflict in all regions. Returns false if no shared environment has it. */
export function dismissShared(
  context: SharedContext,
  { namespace, principal }: Command,
  { name, revision }: ConflictId,
): boolean {
  const placed = placedAt(context.federation, namespace, name);
  if (placed?.holding.kind !== 'shared') return false;
  const shared = new SharedPlacement(context, placed.placement, placed.holding);
  const before = shared.load(name);
  const resolver = shared.resolve(before.state);
  const lost = resolver.lostWrites().find(({ write }) => write.number === revision);
  if (lost === undefined) return false;
  const head = shared.nextWrite({ principal, reason: '', revision: context.transaction.progress.revision });
  shared.store([{ ...before, state: resolver.dismissed(head, lost) }]);
  shared.save();
  return true;
}

/** Lost values count too, because a new copy takes those of all regions in one command. */
function excessOfWriter({ writes }: CrdtEnvironment, own: string): ReturnType<typeof excessOf> {
  const max = sharedLimits.sharedBytesWithConflictsMax;
  const values = writes.filter(({ writer }) => writer === own).flatMap(({ registers }) => [...registers.values()]);
  const actual = values.reduce((bytes, value) => bytes + (value === null ? 0 : value.end - value.start), 0);
  return actual > max ? { limit: 'sharedBytesWithConflictsMax', max, actual } : null;
}

function excessOfKeys(before: CrdtEnvironment, after: CrdtEnvironment): ReturnType<typeof excessOf> {
  const max = sharedLimits.sharedRegistersMax;
  const actual = keyCountOf(after);
  return actual > max && actual > keyCountOf(before) ? { limit: 'sharedRegistersMax', max, actual } : null;
}

function keyCountOf({ writes }: CrdtEnvironment): number {
  return new Set(writes.flatMap(({ registers }) => [...registers.keys()])).size;
}

function keysOf(operation: Operation, after: RegisterValues): readonly string[] {
  switch (operation.kind) {
    case 'set':
    case 'replace':
      return operation.variables.map(({ name }) => name);
    case 'unset':
      return operation.variables;
    case 'label':
      return [...operation.set.map(({ key }) => key), ...operation.remove].map((key) => labelKeyPrefix + key);
    case 'describe':
      return [descriptionKey];
    case 'restore':
      return [...after.keys()].filter((key) => key !== existenceKey);
    case 'create':
    case 'set-parents':
    case 'link-grants':
    case 'delete':
      return [];
    default:
      return unreachable(operation);
  }
}
