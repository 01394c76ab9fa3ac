import { getEnvironment, type Operation, protectedAmong, type VariableInput } from '@env-cli/environments';
import type { ChangeReader, EnvironmentReader, ReadTables, Revision, VariableChange } from '@env-cli/keyspace';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { PreviewSight, TriedWrite } from './preview-sight.ts';
import { commandOf } from './warning.ts';

/** The work that the rules about links may still do in one preview. A step is about the read of one variable. */
export interface Budget {
  steps: number;
}

export class BudgetSpent extends Error {}

const stepsPerRead = 20;

/** An environment that a tried write names, and that the caller can read. Valid during one read. */
export class WrittenEnvironment {
  readonly snapshot: Snapshot;
  readonly write: TriedWrite;
  readonly namespace: string;
  readonly name: string;
  readonly operations: readonly Operation[];
  /** Undefined if it stays as it is. */
  readonly change: ChangeReader | undefined;
  /** The changed variables whose names the caller may know. */
  readonly variables: readonly VariableChange[];
  /** The updates in the request, by their variables. */
  readonly inputs: ReadonlyMap<string, VariableInput>;
  readonly restoredRevision: Revision | undefined;
  readonly sight: PreviewSight | null;
  readonly #budget: Budget;

  constructor(snapshot: Snapshot, write: TriedWrite, name: string, sight: PreviewSight | null, budget: Budget) {
    this.#budget = budget;
    this.snapshot = snapshot;
    this.write = write;
    this.namespace = write.namespace;
    this.name = name;
    this.sight = sight;
    this.operations = write.body.operations.filter(({ environment }) => environment === name);
    this.change = write.changes.find((change) => change.name === name);
    this.variables = [...(this.change?.variableChanges() ?? [])].filter(
      (each) => sight?.hidingsOf(name)?.get(each.name) !== 'variable',
    );
    const inputs = this.operations.flatMap((each) => ('variables' in each && each.kind !== 'unset' ? each.variables : []));
    this.inputs = new Map(inputs.map((input) => [input.name, input]));
    this.restoredRevision = this.operations.findLast((each) => each.kind === 'restore')?.revision;
  }

  /** The names of the changed variables that meet a condition. */
  changed(condition: (change: VariableChange) => boolean): string[] {
    return this.variables.filter(condition).map(({ name }) => name);
  }

  allows(verb: 'read' | 'reveal', name = this.name): boolean {
    return this.snapshot.rights.allows(verb, { namespace: this.namespace, name });
  }

  /** This environment before the write, or at an earlier revision. */
  before(revision: Revision | null = null): EnvironmentReader | null {
    return this.#read(this.snapshot.tables, this.name, revision);
  }

  after(): EnvironmentReader | null {
    return this.#read(this.write.tables, this.name, null);
  }

  /** Any environment after the write. Null if it is absent, or the caller cannot read it. Throws {@link BudgetSpent}. */
  linked(name: string): EnvironmentReader | null {
    if (this.#budget.steps <= 0) throw new BudgetSpent();
    const found = this.#read(this.write.tables, name, null);
    this.#budget.steps -= stepsPerRead + (found?.variableCount ?? 0) + (found?.properties.get('linkGrants')?.length ?? 0) / 4;
    return found;
  }

  /** A proposed write of variables. Under a protection, it submits a request. */
  command(verb: string, environment: string, words: readonly string[]): string {
    const { tables, rights } = this.snapshot;
    const operation = { kind: 'set', environment, createIfAbsent: false, variables: [] } as const;
    const isProtected = protectedAmong(tables, this.namespace, rights.identity.principal, [operation]).length > 0;
    return commandOf(this.namespace, [verb, environment, ...words, ...(isProtected ? ['--request'] : [])]);
  }

  #read(tables: ReadTables, name: string, revision: Revision | null): EnvironmentReader | null {
    const found = this.allows('read', name) ? getEnvironment(tables, { namespace: this.namespace, name, revision }) : null;
    return found?.kind === 'found' ? found.environment : null;
  }
}
