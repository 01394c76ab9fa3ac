import { timestampDate } from '@bufbuild/protobuf/wkt';
import { ChangeKind as WireKind, type Change as WireChange, type VariableChange as WireVariableChange } from '@env-cli/wire';

import { type EnvironmentLinks, linksOf } from './environment-links.ts';
import { variableOf, type Variable } from './environment.ts';
import { numberOf } from '../encoding/numbers.ts';

/** What a change did to an environment. `left`: the environment exists, but no longer matches the watch. */
export type ChangeKind = 'created' | 'updated' | 'deleted' | 'left';

const kindNames: Readonly<Record<number, ChangeKind>> = {
  [WireKind.CREATED]: 'created',
  [WireKind.UPDATED]: 'updated',
  [WireKind.DELETED]: 'deleted',
  [WireKind.LEFT]: 'left',
};

/** The change of one variable. */
export interface VariableChange {
  readonly name: string;
  /** Null if the variable did not exist. */
  readonly before: Variable | null;
  /** Null if the variable was removed. */
  readonly after: Variable | null;
}

/** The net change of one environment in one revision. Several watches can return the same object. */
export interface Change {
  readonly revision: number;
  readonly namespace: string;
  readonly environment: string;
  readonly kind: ChangeKind;
  /** Sorted by name. */
  readonly variables: readonly VariableChange[];
  readonly labelsBefore: Readonly<Record<string, string>>;
  readonly labelsAfter: Readonly<Record<string, string>>;
  /** The new description; null if it did not change. */
  readonly description: string | null;
  /** The version of the environment after the change. */
  readonly version: number;
  /** The principal that made the change. */
  readonly principal: string;
  /** The reason that the write request stated. */
  readonly reason: string;
  /** Commit time on the clock of the cluster, which never goes back; null if it is unknown. */
  readonly time: Date | null;
  /** The revision of the previous change of the environment; 0 if there is none. Set only for a deletion. */
  readonly previousRevision: number;
  /** Present if a watch that spans regions has read the change in this other region. The revisions are then those of that region. */
  readonly region?: string;
  /** Where and when the change was written. Present only if this region has copied it. */
  readonly origin?: { readonly region: string; readonly revision: number; readonly time: Date | null };
  /** `links` of the environment before and after the change. */
  readonly linksBefore?: EnvironmentLinks;
  readonly linksAfter?: EnvironmentLinks;
  /** The changed sources. Present if the write did not name this environment. */
  readonly causes?: readonly { readonly environment: string; readonly revision: number }[];
}

export function variableChangeOf({ name, before, after }: WireVariableChange): VariableChange {
  return {
    name,
    before: before === undefined ? null : variableOf(before),
    after: after === undefined ? null : variableOf(after),
  };
}

export function changeOf(change: WireChange): Change {
  return changeWith(change, change.variables.map(variableChangeOf));
}

/** Ignores the variables of `change`. */
export function changeWith(change: WireChange, variables: readonly VariableChange[]): Change {
  const { origin, linksBefore, linksAfter, causes } = change;
  return {
    revision: numberOf(change.revision),
    namespace: change.namespace,
    environment: change.environment,
    kind: kindNames[change.kind] ?? 'updated',
    variables,
    labelsBefore: { ...change.labelsBefore },
    labelsAfter: { ...change.labelsAfter },
    description: change.description ?? null,
    version: numberOf(change.version),
    principal: change.principal,
    reason: change.reason,
    time: change.time === undefined ? null : timestampDate(change.time),
    previousRevision: numberOf(change.previousRevision),
    ...(change.region !== '' && { region: change.region }),
    ...(linksBefore && { linksBefore: linksOf(linksBefore) }),
    ...(linksAfter && { linksAfter: linksOf(linksAfter) }),
    ...(causes.length > 0 && {
      causes: causes.map(({ environment, revision }) => ({ environment, revision: numberOf(revision) })),
    }),
    ...(origin && {
      origin: {
        region: origin.region,
        revision: numberOf(origin.revision),
        time: origin.time === undefined ? null : timestampDate(origin.time),
      },
    }),
  };
}
