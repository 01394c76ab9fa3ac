import { keyOf, type PendingChange, type PendingChanges, proposesSecret, type SeenVariable, startOf } from '@env-cli/editing';
import type { Finding, TemporaryValue } from '@env-cli/wire/messages';

import type { Shown } from '../api/environments.ts';
import { folderOf, lastSegmentOf } from '../base/place.ts';
import { type ChangeState, stateOf, variableAfter } from '../editing/change-state.ts';
import { stage } from '../editing/pending.ts';

/** A variable in one environment. */
export interface Cell {
  readonly key: string;
  readonly name: string;
  readonly environment: Shown;
  readonly stored: SeenVariable | undefined;
  readonly change: PendingChange | undefined;
  readonly state: ChangeState | undefined;
  /** The variable with its pending change. One that is to be deleted stays visible. */
  readonly variable: SeenVariable | undefined;
  /** The last parent that has this variable, among those that the user can read. */
  readonly parent: string | undefined;
  readonly finding: Finding | undefined;
  /** Undefined for a permanent value, and if a pending change replaces the value or its end. */
  readonly temporary: TemporaryValue | undefined;
  /** The number of an open request that changes it. */
  readonly request: bigint | undefined;
}

interface CellSources {
  readonly changes: PendingChanges;
  readonly sent: ReadonlySet<PendingChange>;
  /** The environments on screen and their parents. */
  readonly known: ReadonlyMap<string, Shown>;
  /** By the key of the cell. */
  readonly findings: ReadonlyMap<string, readonly Finding[]>;
  /** By the key of the cell that defines the value. */
  readonly temporaries: ReadonlyMap<string, TemporaryValue>;
  /** By the key of the cell. */
  readonly requests: ReadonlyMap<string, bigint>;
}

export function cellOf(
  environment: Shown,
  name: string,
  { changes, sent, known, findings, temporaries, requests }: CellSources,
): Cell {
  const key = keyOf({ environment: environment.name, name });
  const [stored, change] = [environment.variables.get(name), changes.get(key)];
  const variable = change === undefined ? stored : (variableAfter(change) ?? stored ?? change.base);
  const parent = environment.parents.findLast((each) => known.get(each)?.variables.has(name));
  const finding = change === undefined ? findings.get(key)?.[0] : undefined;
  const temporary = temporaries.get(keyOf({ environment: stored?.origin ?? environment.name, name }));
  return {
    key,
    name,
    environment,
    stored,
    change,
    variable,
    parent,
    finding,
    request: requests.get(key),
    temporary: temporary?.endTime?.seconds === variable?.expireTime?.seconds ? temporary : undefined,
    state: change && stateOf(change, environment, sent),
  };
}

/** The sorted names of all stored, pending and required variables. */
export function variableNames(environments: readonly Shown[], changes: PendingChanges, findings: readonly Finding[]): string[] {
  const own = [...changes.values()].filter(({ environment }) => environments.some(({ name }) => name === environment));
  return [
    ...new Set([
      ...environments.flatMap(({ variables }) => [...variables.keys()]),
      ...own.map(({ name }) => name),
      ...findings.flatMap(({ variable }) => variable || []),
    ]),
  ].toSorted();
}

/** The title of a column. It has its folder if the columns are from several folders. */
export function columnTitle({ name }: Shown, row: readonly Cell[]): string {
  return row.every(({ environment }) => folderOf(environment.name) === folderOf(name)) ? lastSegmentOf(name) : name;
}

/** A missing variable gets the type of its row. It is plain if the whole row is, unless its value looks like a secret. */
export function stageValue({ environment, name, variable }: Cell, row: readonly Cell[], value: string): void {
  const others = row.flatMap((each) => each.variable ?? []);
  const isPlain = others.length > 0 && others.every(({ secret }) => !secret) && !proposesSecret(name, value);
  const edit = variable ? { value } : { value, type: others[0]?.type ?? 0, secret: !isPlain };
  stage([{ ...startOf(environment, name), edit }]);
}
