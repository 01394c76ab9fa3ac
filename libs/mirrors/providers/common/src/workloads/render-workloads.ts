import type { VariableRefusal } from '@env-cli/mirroring';
import type { KeyedHash, PlainVariable, RenderedKey } from '@env-cli/outbox';
import { isUtf8 } from '@env-cli/support';

import { blobOf } from '../rendering.ts';
import { markerBytesOf, markerPrefix } from './workload-marker.ts';
import type { WorkloadTarget } from './workload-target.ts';

/** What a platform accepts as environment variables. */
export interface WorkloadRules {
  /** Why the platform does not accept the name of a workload; null if it does. */
  workloadNameProblem(name: string): string | null;
  /** Why the platform does not accept a variable; null if it does. */
  variableProblem(name: string, value: Uint8Array): string | null;
  /**
   * Why the platform does not accept all variables together; null if it does. The mirror adds one more variable, whose name and value have
   * `markerBytes` bytes.
   */
  totalProblem(variables: readonly PlainVariable[], markerBytes: number): string | null;
}

/** The content of the workloads of an environment. */
export interface WorkloadContent {
  /** The variables that the mirror writes, as a JSON object. */
  readonly bytes: Uint8Array;
  /**
   * A keyed hash of the secrets that the workloads only have references to. Empty if the mirror writes them. It is part of the comparison, so that the
   * workloads restart after a secret changed.
   */
  readonly attributes: string;
}

export const blockedSecretReason =
  'it is a secret, and everyone who can view the workload could read it. Update the mirror with --secrets-from, or accept that with --plain-values';

/** Converts an environment to one key for each of its workloads. Refuses it as a whole, because a program without some variables would break. */
export function renderWorkloads(
  target: WorkloadTarget,
  rules: WorkloadRules,
  hash: KeyedHash,
  environment: string,
  variables: readonly PlainVariable[],
): readonly RenderedKey[] {
  const sorted = variables.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = sorted.map(({ name }) => name);
  const written = sorted.filter((variable) => isWritten(target, variable));
  const blocked = written.flatMap(({ name, secret }) =>
    secret && target.blocksSecrets ? { variable: name, reason: blockedSecretReason } : [],
  );
  const refusals = [...blocked, ...written.flatMap((variable) => refusalOf(rules, variable) ?? [])];
  const problem =
    refusals.length > 0
      ? `it is unchanged, because the ${blocked.length > 0 ? 'mirror' : 'platform'} does not accept a variable`
      : rules.totalProblem(
          written,
          markerBytesOf(
            environment,
            written.map(({ name }) => name),
          ),
        );
  return keysOf(target, environment).map((key) => {
    const reason = problem ?? rules.workloadNameProblem(key);
    if (reason !== null) return { key, variables: names, content: { kind: 'refused', reason, refusals } };
    return { key, variables: names, content: { kind: 'value', ...workloadContentOf(target, hash, sorted) } };
  });
}

export function workloadContentOf(target: WorkloadTarget, hash: KeyedHash, variables: readonly PlainVariable[]): WorkloadContent {
  const sorted = variables.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const referenced = sorted.filter((variable) => !isWritten(target, variable));
  return {
    bytes: blobOf(sorted.filter((variable) => isWritten(target, variable))),
    attributes: referenced.length === 0 ? '' : hash(blobOf(referenced)),
  };
}

/** The workloads of an environment, in the order in which they restart. */
export function keysOf({ names }: WorkloadTarget, environment: string): readonly string[] {
  return [...new Set(names.map((each) => each.key(environment, '')))];
}

function isWritten({ secretsFrom }: WorkloadTarget, { secret }: PlainVariable): boolean {
  return secretsFrom === null || !secret;
}

function refusalOf(rules: WorkloadRules, { name, value }: PlainVariable): VariableRefusal | null {
  if (name.startsWith(markerPrefix)) {
    return {
      variable: name,
      reason: `names that start with ${markerPrefix} describe mirrors in a workload: rename the variable`,
    };
  }
  if (!isUtf8(value)) return { variable: name, reason: 'the value is not valid UTF-8' };
  if (value.includes(0))
    return { variable: name, reason: 'the value contains a NUL character, which no environment variable can hold' };
  const reason = rules.variableProblem(name, value);
  return reason === null ? null : { variable: name, reason };
}
