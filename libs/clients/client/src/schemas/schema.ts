import { create } from '@bufbuild/protobuf';
import { durationFromMs, durationMs, timestampDate } from '@bufbuild/protobuf/wkt';
import {
  FindingKind,
  type Policy,
  PolicySchema,
  type Finding as WireFinding,
  type VariableRule as WireRule,
} from '@env-cli/wire';

import { typeNames, type VariableType, wireTypes } from '../environments/environment.ts';

/** The rule for one variable. Results omit the properties that are false or empty. */
export interface VariableRule {
  /** Each environment that is not partial must have the variable. */
  readonly required?: boolean;
  readonly secret?: boolean;
  /** A promotion moves the variable only on request. */
  readonly local?: boolean;
  readonly type?: VariableType;
  /** The lowest value, such as `1` or `500ms`. Needs the type number or duration, like `max`. */
  readonly min?: string;
  readonly max?: string;
  /** The allowed values, at most 256. Not for a secret. */
  readonly enum?: readonly string[];
  /** An RE2 expression that the whole value must match. */
  readonly pattern?: string;
  /** The age of the value from which `check` reports it. It refuses no write. */
  readonly maxAgeMs?: number;
  readonly description?: string;
}

/** Rules for the resolved variables of environments. A write cannot add a violation. */
export interface Schema {
  readonly name: string;
  /** `payments/prod` for one environment, `payments/` for all below it, empty for the namespace. */
  readonly scope: string;
  /** Scopes to which `required` does not apply. */
  readonly partial?: readonly string[];
  /** Refuses variables without a rule. */
  readonly closed?: boolean;
  readonly variables: Readonly<Record<string, VariableRule>>;
}

/** A problem of an environment. */
export interface Finding {
  readonly environment: string;
  /** Empty if the finding is about the whole environment. */
  readonly variable: string;
  /** `expiring` (within 14 days) and `age-unknown` (the history is too short) are warnings. */
  readonly kind: 'violation' | 'frozen' | 'frozen-dependent' | 'pending' | 'old' | 'expired' | 'expiring' | 'age-unknown';
  /** The schema with the rule. Empty if there is none. */
  readonly policy: string;
  /** Contains no value of a variable. */
  readonly problem: string;
  readonly expireTime: Date | null;
}

export function policyOf({ name, scope, partial = [], closed = false, variables }: Schema): Policy {
  const rules = Object.entries(variables).map(([variable, { type, enum: allowed = [], maxAgeMs, ...rule }]) => ({
    ...rule,
    name: variable,
    allowed: [...allowed],
    ...(type && { type: wireTypes[type] }),
    ...(maxAgeMs !== undefined && { maxAge: durationFromMs(Math.ceil(maxAgeMs)) }),
  }));
  return create(PolicySchema, {
    name,
    scope,
    kind: { case: 'schema', value: { partial: [...partial], closed, variables: rules } },
  });
}

/** Null for a policy of another kind. */
export function schemaOf({ name, scope, kind }: Policy): Schema | null {
  if (kind.case !== 'schema') return null;
  const { partial, closed, variables } = kind.value;
  return {
    name,
    scope,
    ...(partial.length > 0 && { partial }),
    ...(closed && { closed }),
    variables: Object.fromEntries(variables.map((rule) => [rule.name, ruleOf(rule)])),
  };
}

function ruleOf({ required, secret, local, type, min, max, allowed, pattern, maxAge, description }: WireRule): VariableRule {
  const converted = { type: typeNames[type], enum: allowed.length > 0 && allowed, maxAgeMs: maxAge && durationMs(maxAge) };
  const all = { required, secret, local, ...converted, min, max, pattern, description };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => Boolean(value)));
}

/** A warning: a value has the type of its rule, but is probably a mistake, such as `localhost:5432` for a URL. */
export interface Doubt extends Omit<Finding, 'kind'> {
  readonly kind: 'doubtful';
}

const findingKinds: Readonly<Record<number, Finding['kind']>> = {
  [FindingKind.FROZEN]: 'frozen',
  [FindingKind.FROZEN_DEPENDENT]: 'frozen-dependent',
  [FindingKind.PENDING]: 'pending',
  [FindingKind.OLD]: 'old',
  [FindingKind.EXPIRED]: 'expired',
  [FindingKind.EXPIRING]: 'expiring',
  [FindingKind.AGE_UNKNOWN]: 'age-unknown',
};

export function findingOf({ environment, variable, kind, policy, problem, expireTime }: WireFinding): Finding {
  const time = expireTime === undefined ? null : timestampDate(expireTime);
  return { environment, variable, kind: findingKinds[kind] ?? 'violation', policy, problem, expireTime: time };
}

export function doubtOf(finding: WireFinding): Doubt {
  return { ...findingOf(finding), kind: 'doubtful' };
}
