import {
  binaryString,
  type NetChange,
  partsOf,
  type ReadTables,
  type VariableChange,
  type VariableContent,
} from '@env-cli/keyspace';
import { ByteWriter, equalBytes, sha256 } from '@env-cli/support';

import type { LinkBudget } from '../links/link-budget.ts';
import { Unresolved } from '../links/link-failure.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { WriteSettings } from '../writes/write-settings.ts';
import { isSchemaHead } from './policy-set.ts';
import { type SchemaPolicy, type VariableRule, writeValueRule } from './policy.ts';
import { type SchemaViolation, violationOfPresence, violationOfValue } from './schema-violation.ts';
import { checkIdBytes, type CheckResult, constrainsValue, type ValueCheck } from './value-check.ts';

/** Violations in one refusal. */
const violationsMax = 10;
const stepsPerCheck = 16;
const hashedBytesPerStep = 32;

const writer = new ByteWriter();

/** Refuses changes that add a violation of a schema. A violation that existed before does not block other changes. */
export class SchemaCheck {
  /** Set if the command lacks a value check. Such a check counts as passed, so that a preview goes on and finds further ones. */
  refusal: Refusal | null = null;
  readonly #tables: ReadTables;
  readonly #settings: WriteSettings;
  readonly #results: Map<string, CheckResult>;
  readonly #budget: LinkBudget;
  readonly #rules = new Map<SchemaPolicy, ReadonlyMap<string, VariableRule>>();

  constructor(tables: ReadTables, settings: WriteSettings, checks: readonly ValueCheck[], budget: LinkBudget) {
    this.#tables = tables;
    this.#settings = settings;
    this.#results = new Map(checks.map(({ id, result }) => [binaryString(id), result]));
    this.#budget = budget;
  }

  /** Throws `Unresolved`. */
  require({ kind, namespace, name, after }: NetChange): void {
    const { policies } = this.#settings;
    if (kind === 'deleted' || (kind === 'updated' && after.variables.changeCount === 0)) return;
    for (const head of policies.covering(namespace, name).filter(isSchemaHead)) {
      const policy = policies.schema(this.#tables, head);
      const rules = this.#rulesOf(policy);
      this.#budget.spendSteps(1 + after.variables.changeCount + (kind === 'updated' ? 0 : rules.size));
      const changes = new Map<string, VariableChange>();
      if (kind !== 'updated') for (const each of rules.keys()) changes.set(each, { name: each, before: null, after: null });
      for (const change of after.variables.changes())
        changes.set(change.name, kind === 'updated' ? change : { ...change, before: null });
      const added = [...changes.values()].map((change) => this.#addedBy(change, policy, name)).filter((found) => found !== null);
      if (added.length === 0) continue;
      const detail = JSON.stringify(added.slice(0, violationsMax));
      throw new Unresolved({ code: 'schema-violation', variable: added[0]![0], source: policy.name, detail });
    }
  }

  #rulesOf(policy: SchemaPolicy): ReadonlyMap<string, VariableRule> {
    if (!this.#rules.has(policy)) {
      this.#budget.spendSteps(policy.variables.length);
      this.#rules.set(policy, new Map(policy.variables.map((rule) => [rule.name, rule])));
    }
    return this.#rules.get(policy)!;
  }

  #addedBy({ name, before, after }: VariableChange, policy: SchemaPolicy, environment: string): SchemaViolation | null {
    const rule = this.#rulesOf(policy).get(name);
    const found = violationOfPresence(policy, { environment, name }, rule, after);
    if (after === null || (found !== null && before === null)) return found;
    if (rule === undefined || (found === null && !constrainsValue(rule))) return null;
    const variable = after.variable();
    const digest = digestOf(variable, this.#budget);
    const isSameValue = before !== null && equalBytes(digestOf(before.variable(), this.#budget), digest);
    if (found !== null) return isSameValue && !before.secret ? null : found;
    if (isSameValue) return null;
    writeValueRule(writer, rule);
    const subject = writer.raw(digest).lend();
    this.#budget.spendSteps(stepsPerCheck + Math.floor(subject.length / hashedBytesPerStep));
    if (this.#settings.missingChecks?.skips(environment, variable)) return null;
    const id = sha256(subject).slice(0, checkIdBytes);
    const result = this.#results.get(binaryString(id));
    if (result !== undefined) return violationOfValue(rule, result);
    this.refusal = { code: 'check-missing' };
    this.#results.set(binaryString(id), 'passed');
    this.#settings.missingChecks?.found.push({ id, rule, environment, variable });
    return null;
  }
}

/** Equal digests mean equal values. A digest contains no names and no ciphertexts, so one check serves all dependents and survives a reseal. */
function digestOf(variable: VariableContent, budget: LinkBudget): Uint8Array {
  const parts = partsOf(variable);
  budget.spendSteps(parts.length);
  budget.spendBytes(parts.reduce((sum, { hash, value }) => sum + (hash ?? value.bytes).length, 0));
  for (const { value, hash, details } of parts) {
    const references = details?.template?.references ?? [];
    writer
      .u8(Number(hash !== null))
      .bytes(hash ?? value.bytes)
      .varint(references.length);
    for (const { at, isUrl } of references) writer.varint(at).u8(Number(isUrl));
  }
  return writer.take();
}
