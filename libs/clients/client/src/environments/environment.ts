import { timestampDate } from '@bufbuild/protobuf/wkt';
import {
  DeletionState,
  VariableType as WireType,
  type Environment as WireEnvironment,
  type Variable as WireVariable,
} from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';
import { type EnvironmentLinks, linksOf, type Template } from './environment-links.ts';

/** The required format of a value. Null: any string. */
export type VariableType = 'string' | 'number' | 'boolean' | 'json' | 'url' | 'duration' | 'bytes';

export const typeNames: Readonly<Record<number, VariableType>> = {
  [WireType.STRING]: 'string',
  [WireType.NUMBER]: 'number',
  [WireType.BOOLEAN]: 'boolean',
  [WireType.JSON]: 'json',
  [WireType.URL]: 'url',
  [WireType.DURATION]: 'duration',
  [WireType.BYTES]: 'bytes',
};

export const wireTypes: Readonly<Record<VariableType, WireType>> = {
  string: WireType.STRING,
  number: WireType.NUMBER,
  boolean: WireType.BOOLEAN,
  json: WireType.JSON,
  url: WireType.URL,
  duration: WireType.DURATION,
  bytes: WireType.BYTES,
};

/** A variable as the cluster stores it. */
export interface Variable {
  readonly name: string;
  /** The value; null for a secret in the masked view. */
  readonly value: string | null;
  readonly secret: boolean;
  /** Length of the value in bytes. */
  readonly valueBytes: number;
  /** Keyed hash of a secret. Equal values have equal hashes within one cluster. Empty for variables that are not secret. */
  readonly valueHash: string;
  readonly type: VariableType | null;
  readonly comment: string;
  /** The revision that last changed the variable. */
  readonly modifyRevision: number;
  /** The ancestor that defines an inherited variable. Absent for an own variable. */
  readonly origin?: string;
  /** Present if the value is the result of a template. */
  readonly template?: Template;
  /** When the value expires. Reads still return it afterwards. */
  readonly expireTime?: Date;
  /** Present if an administrator has hidden this earlier value. It then has no value, length or hash in any view. */
  readonly redacted?: true;
  /** Only in a read with `mine`: the value is a personal value of the caller or, with `template`, contains one. */
  readonly personal?: true;
}

/** A named set of variables. */
export interface Environment {
  readonly namespace: string;
  readonly name: string;
  /** Sorted by name. */
  readonly variables: readonly Variable[];
  readonly labels: Readonly<Record<string, string>>;
  readonly description: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
  /** Number of writes to the environment since its creation, starting at 1. */
  readonly version: number;
  /** Present if the revisions are those of this other region. Pass it as `home` together with them. */
  readonly home?: string;
  /** Absent if the environment has no parents, templates or link grants. */
  readonly links?: EnvironmentLinks;
  /** Only in a list with `deleted`. The environment then has no content, and `modifyRevision` is the revision of the deletion. */
  readonly deletion?: { readonly principal: string; readonly time: Date };
  /** Only in a read with `mine` by a person: a number that changes with the personal values that apply. 0 if none do. */
  readonly personalVersion?: number;
  /** Only in a read with `mine`: the caller has personal values here, which do not apply because the environment is protected. */
  readonly personalIgnored?: true;
  /** Only in a list with `countVariables`. `variables` is then empty. */
  readonly variableCount?: number;
  /** Present if the environment has a time of deletion. It can change without a revision, so a live environment does not follow it. */
  readonly scheduledDeletion?: ScheduledDeletion;
}

/** The time at which an environment ends. */
export interface ScheduledDeletion {
  readonly time: Date;
  /**
   * `scheduled`: the cluster deletes it then. `in-use`: it does so when no other environment uses it either. `inactive`: it does not.
   * `at-home`: only its home region knows.
   */
  readonly state: 'scheduled' | 'in-use' | 'inactive' | 'at-home';
  /** Who set the time. Empty for a label alone, and without the right `read`. */
  readonly principal: string;
  /** The cause of the state. Empty for `scheduled`. */
  readonly problem: string;
}

const deletionStates: Readonly<Record<number, ScheduledDeletion['state']>> = {
  [DeletionState.SCHEDULED]: 'scheduled',
  [DeletionState.IN_USE]: 'in-use',
  [DeletionState.AT_HOME]: 'at-home',
};

export function variableOf(variable: WireVariable): Variable {
  const { origin, template, expireTime, redacted, personal } = variable;
  const plain = {
    name: variable.name,
    value: variable.value ?? null,
    secret: variable.secret,
    valueBytes: numberOf(variable.valueBytes),
    valueHash: variable.valueHash,
    type: typeNames[variable.type] ?? null,
    comment: variable.comment,
    modifyRevision: numberOf(variable.modifyRevision),
  };
  // A copy would cost more than the rest of this function.
  if (personal) Object.assign(plain, { personal });
  if ((origin ?? template ?? expireTime) === undefined && !redacted) return plain;
  return {
    ...plain,
    ...(origin !== undefined && { origin }),
    ...(template && { template: { text: template.text ?? null, secret: template.secret, sources: template.sources } }),
    ...(expireTime && { expireTime: timestampDate(expireTime) }),
    ...(redacted && { redacted }),
  };
}

export function environmentOf(environment: WireEnvironment): Environment {
  return environmentWith(environment, environment.variables.map(variableOf));
}

/** Ignores the variables of `environment`. */
export function environmentWith(environment: WireEnvironment, variables: readonly Variable[]): Environment {
  const { links, home, deletion, personalVersion, scheduledDeletion: end } = environment;
  return {
    namespace: environment.namespace,
    name: environment.name,
    variables,
    labels: { ...environment.labels },
    description: environment.description,
    createRevision: numberOf(environment.createRevision),
    modifyRevision: numberOf(environment.modifyRevision),
    version: numberOf(environment.version),
    ...(links && { links: linksOf(links) }),
    ...(home && { home }),
    ...(deletion?.time && { deletion: { principal: deletion.principal, time: timestampDate(deletion.time) } }),
    ...(personalVersion !== undefined && { personalVersion: numberOf(personalVersion) }),
    ...(environment.personalIgnored && { personalIgnored: true }),
    ...(environment.variableCount !== undefined && { variableCount: environment.variableCount }),
    ...(end?.time && {
      scheduledDeletion: {
        time: timestampDate(end.time),
        state: deletionStates[end.state] ?? 'inactive',
        principal: end.principal,
        problem: end.problem,
      },
    }),
  };
}

/** Restores the dates of an environment that was parsed from JSON. */
export function withDates(environment: Environment): Environment {
  const variables = environment.variables.map((each) =>
    each.expireTime ? { ...each, expireTime: new Date(each.expireTime) } : each,
  );
  const { scheduledDeletion: end } = environment;
  return { ...environment, variables, ...(end && { scheduledDeletion: { ...end, time: new Date(end.time) } }) };
}
