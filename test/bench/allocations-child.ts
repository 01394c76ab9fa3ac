import { argv, memoryUsage, stdout } from 'node:process';
import { encodeEntryData, StateMachine } from '@env-cli/environments';
import { MemoryTables, type Row, type TableName, type Tables } from '@env-cli/keyspace';
import { assert } from '@env-cli/support';

import { bootstrapOf, bytesOf, input, setOf, writeOf } from '../../libs/state/environments/src/testing/commands.ts';

/**
 * Prints how many bytes of the heap the state machine allocates for each variable that it writes. Run it with a young generation that
 * never fills, because a garbage collection would hide allocations.
 *
 * The argument is the number of variables in a write.
 */

/** Tables that keep the rows without copies, so that only the state machine allocates memory. */
class PlainTables implements Tables {
  readonly #rows = new Map<string, Uint8Array>();
  readonly #ranges = new MemoryTables();

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return this.#rows.get(nameOf(table, key));
  }

  range(table: TableName, range: Parameters<Tables['range']>[1]): Row[] {
    return this.#ranges.range(table, range);
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    if (table !== 'changes') this.#rows.set(nameOf(table, key), value.slice());
  }

  remove(table: TableName, key: Uint8Array): void {
    this.#rows.delete(nameOf(table, key));
  }
}

function nameOf(table: TableName, key: Uint8Array): string {
  return `${table} ${Buffer.from(key).toString('latin1')}`;
}

const variablesPerWrite = Number(argv[2]);
/** Writes before the measurement, after which V8 has optimized the functions. */
const warmWrites = 20_000 / Math.sqrt(variablesPerWrite);
const measuredWrites = warmWrites / 2;
const writesPerEntry = 64;
const environments = 1024;

const machine = new StateMachine();
const tables = new PlainTables();
let index = 0;

function apply(commands: readonly Uint8Array[]): void {
  const data = encodeEntryData({ stampMs: 1_700_000_000_000 + index, deltaMs: 1, commands });
  const transaction = machine.begin(tables);
  const { outcomes } = transaction.apply({ index: ++index, term: 1, kind: 'command', data });
  assert(
    outcomes.every(({ result }) => result.kind === 'applied'),
    'each write changes its environment',
  );
  transaction.finish();
}

/** The commands are encoded in advance, because members receive them in this form. */
function entriesOf(first: number, writes: number): Uint8Array[][] {
  return Array.from({ length: Math.ceil(writes / writesPerEntry) }, (_entry, entry) =>
    Array.from({ length: writesPerEntry }, (_write, at) => {
      const write = first + entry * writesPerEntry + at;
      const variables = Array.from({ length: variablesPerWrite }, (_, n) =>
        input(`VARIABLE_${n}`, `${write} ${n}`, { secret: false }),
      );
      return bytesOf(writeOf([setOf(`bench/${write % environments}`, ...variables)]));
    }),
  );
}

apply([bytesOf(bootstrapOf())]);
const warm = entriesOf(0, warmWrites);
const measured = entriesOf(warm.length * writesPerEntry, measuredWrites);
for (const commands of warm) apply(commands);
const before = memoryUsage().heapUsed;
for (const commands of measured) apply(commands);
const bytes = memoryUsage().heapUsed - before;
const variables = measured.length * writesPerEntry * variablesPerWrite;
stdout.write(String(Math.round(bytes / variables)));
