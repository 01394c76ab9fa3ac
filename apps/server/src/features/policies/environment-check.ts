import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  checkValue,
  constrainsValue,
  type SchemaPolicy,
  type PolicySet,
  isSchemaHead,
  type Revert,
  revertsIn,
  problemOfViolation,
  type VariableRule,
  violationOfPresence,
  violationOfValue,
} from '@env-cli/environments';
import { type EnvironmentReader, partsOf, type Variable } from '@env-cli/keyspace';
import { FindingKind, type FindingSchema } from '@env-cli/wire';

import { addOrigins } from '../../calls/audit/secret-origins.ts';
import { problemOfReturn } from '../../calls/errors/request-problems.ts';
import type { PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { ValueHistory } from '../../calls/reads/value-history.ts';
import { resolvedTextOf } from '../../calls/secrets/secrets.ts';
import { matchesPattern } from '../../calls/writes/patterns.ts';
import { linkFinding } from './link-findings.ts';
import { stepsOfPolicy } from './policy-messages.ts';
import { type Problem, problemOfAge, problemOfExpiry, writeTimeOf } from './value-age.ts';
import { doubtOf } from './value-doubts.ts';

/** One variable under one policy. The checks that need no policy come first, with an empty name. */
interface Step {
  readonly policy: string;
  readonly variable: string;
}

interface CheckSettings {
  readonly namespace: string;
  readonly policies: PolicySet;
  /** Replaces all other checks. */
  readonly candidate: SchemaPolicy | null;
  readonly work: PageWork;
  readonly nowMs: number;
}

/** The work in the steps of `PageWork`. That of a byte is for the slowest pattern. */
const stepsPer = { links: 20, decryption: 10, compilation: 200, matchedByte: 12 } as const;

/** Collects the findings of one page. */
export class EnvironmentCheck {
  readonly findings: MessageInitShape<typeof FindingSchema>[] = [];
  readonly doubts: MessageInitShape<typeof FindingSchema>[] = [];
  readonly #snapshot: Snapshot;
  readonly #settings: CheckSettings;
  readonly #history: ValueHistory;
  /** By environment and variable. */
  readonly #reverts = new Map<string, ReadonlyMap<string, Revert>>();
  readonly #rules = new Map<SchemaPolicy, ReadonlyMap<string, VariableRule>>();
  readonly #patterns = new Set<string>();

  constructor(snapshot: Snapshot, settings: CheckSettings) {
    this.#snapshot = snapshot;
    this.#settings = settings;
    this.#history = new ValueHistory(snapshot, settings.namespace, settings.work);
  }

  /** Executes the steps after `last`, and yields each one when it is done. */
  *steps(environment: EnvironmentReader, last: Step | null): Iterable<Step> {
    const { candidate, work, nowMs } = this.#settings;
    const isDone = ({ policy, variable }: Step): boolean => last?.policy === policy && variable <= last.variable;
    work.addRow(environment);
    const variables = new Map<string, Variable>();
    for (const cursor = environment.variables(); cursor.next();) variables.set(cursor.name, cursor.variable());

    if (candidate === null && (last === null || last.policy === '')) {
      if (last === null) {
        if (!environment.properties.isEmpty) work.steps += stepsPer.links;
        this.#add(environment, { policy: '', variable: '' }, linkFinding(this.#snapshot.tables, environment));
      }
      for (const { name, details } of variables.values()) {
        const step = { policy: '', variable: name };
        if (!details?.expireMs || isDone(step)) continue;
        // A temporary value ends by itself, so it needs attention only if it has not.
        const revert = this.#revertOf(environment, name, details.origin);
        const found = details.expireMs <= nowMs || revert === undefined ? problemOfExpiry(details.expireMs, nowMs) : null;
        // The caller may lack the right to read the origin of an inherited value.
        const obstacle = (details.origin || environment.name) === environment.name ? revert?.obstacle : undefined;
        const cause = obstacle ? `, and cannot return, because ${problemOfReturn(obstacle)}` : '';
        this.#add(environment, step, found && { ...found, problem: found.problem + cause });
        yield step;
      }
    }
    for (const policy of this.#policiesOf(environment, last?.policy ?? '')) {
      const rules = this.#rulesOf(policy);
      const names = policy.closed ? [...new Set([...rules.keys(), ...variables.keys()])].toSorted() : rules.keys();
      for (const name of names) {
        const step = { policy: policy.name, variable: name };
        if (isDone(step)) continue;
        work.steps++;
        const [rule, variable] = [rules.get(name), variables.get(name) ?? null];
        const found = violationOfPresence(policy, { environment: environment.name, name }, rule, variable);
        this.#add(environment, step, found && { kind: FindingKind.VIOLATION, problem: problemOfViolation(found) });
        if (rule !== undefined && variable !== null) {
          this.#add(environment, step, this.#problemOfValue(environment, variable, rule));
          this.#add(environment, step, this.#problemOfAge(environment, variable, rule));
        }
        yield step;
      }
    }
  }

  #revertOf({ namespace, name }: EnvironmentReader, variable: string, origin: string): Revert | undefined {
    const scope = origin || name;
    if (!this.#reverts.has(scope)) {
      const [found] = revertsIn(this.#snapshot.tables, { namespace, scope });
      this.#reverts.set(scope, new Map(found?.reverts.map((each) => [each.variable, each])));
    }
    return this.#reverts.get(scope)!.get(variable);
  }

  /** Sorted by name. Each is decoded only when it is needed. */
  *#policiesOf({ namespace, name }: EnvironmentReader, from: string): Iterable<SchemaPolicy> {
    const { policies, candidate, work } = this.#settings;
    if (candidate !== null) {
      yield candidate;
      return;
    }
    const heads = policies.covering(namespace, name).filter((head) => isSchemaHead(head) && head.name >= from);
    work.steps += heads.length;
    for (const head of heads.toSorted((a, b) => (a.name < b.name ? -1 : 1))) yield policies.schema(this.#snapshot.tables, head);
  }

  #rulesOf(policy: SchemaPolicy): ReadonlyMap<string, VariableRule> {
    if (!this.#rules.has(policy)) {
      this.#settings.work.steps += stepsOfPolicy(policy);
      this.#rules.set(policy, new Map(policy.variables.map((rule) => [rule.name, rule])));
    }
    return this.#rules.get(policy)!;
  }

  #problemOfValue(environment: EnvironmentReader, variable: Variable, rule: VariableRule): Problem | null {
    if (!constrainsValue(rule)) return null;
    const [{ secrets, rights, reveals }, { work, candidate }, { namespace, name }] = [
      this.#snapshot,
      this.#settings,
      environment,
    ];
    // A series of candidates could read a secret.
    if (candidate !== null && variable.secret) {
      reveals.add(namespace, name, environment.modifyRevision);
      addOrigins(reveals, variable);
    }
    const value = resolvedTextOf(secrets, { namespace, environment: name }, variable);
    work.addRow({ lengthBytes: value.length, variableCount: 0 });
    work.steps += stepsPer.decryption * partsOf(variable).length;
    const result = checkValue(rule, value, (pattern, text) => {
      work.steps += stepsPer.matchedByte * value.length + (this.#patterns.has(pattern) ? 0 : stepsPer.compilation);
      this.#patterns.add(pattern);
      return matchesPattern(pattern, text);
    });
    const found = violationOfValue(rule, result);
    const isConcealed = variable.secret && !rights.allows('reveal', environment);
    const doubt = found !== null || isConcealed ? null : doubtOf(rule, value);
    if (doubt !== null) return { kind: FindingKind.DOUBTFUL, problem: doubt };
    return found && { kind: FindingKind.VIOLATION, problem: isConcealed ? 'does not meet its rule' : problemOfViolation(found) };
  }

  #problemOfAge({ name }: EnvironmentReader, variable: Variable, { maxAgeMs }: VariableRule): Problem | null {
    if (maxAgeMs === 0) return null;
    const written = writeTimeOf(this.#history, { environment: name, variable }, this.#snapshot.progress);
    return problemOfAge(written, { maxAgeMs, nowMs: this.#settings.nowMs });
  }

  #add({ name }: EnvironmentReader, step: Step, found: Problem | null): void {
    if (found === null) return;
    this.#settings.work.addRow({ lengthBytes: Buffer.byteLength(found.problem), variableCount: 0 });
    (found.kind === FindingKind.DOUBTFUL ? this.doubts : this.findings).push({ environment: name, ...step, ...found });
  }
}
