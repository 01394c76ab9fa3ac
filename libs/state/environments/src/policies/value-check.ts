import type { VariableContent, VariableType } from '@env-cli/keyspace';
import { type ByteReader, type ByteWriter, decodeUtf8, MalformedBytes, parseDurationMs } from '@env-cli/support';

import { problemOfType } from '../validation/variable-type-rules.ts';
import type { ValueRule } from './policy.ts';

/** `passed`, or the first violated constraint, in the order of the codes. `length` is the limit of values with a pattern. */
const checkResults = ['passed', 'type', 'min', 'max', 'allowed', 'length', 'pattern'] as const;

export type CheckResult = (typeof checkResults)[number];

export const checkIdBytes = 16;

/** A pattern of 500 instructions can take 50 ms for this length. */
export const matchedBytesMax = 4 * 1024;

/** Whether a value meets a rule, as the proposer found. Apply cannot decrypt the value (docs/decisions/0115-value-checks.md). */
export interface ValueCheck {
  /** A hash of the rule and the digest of the value. */
  readonly id: Uint8Array;
  readonly result: CheckResult;
}

/** A value check that a command needs. */
export interface MissingCheck {
  readonly id: Uint8Array;
  readonly rule: ValueRule;
  readonly environment: string;
  readonly variable: VariableContent;
}

/** Collects the value checks that the command of a preview lacks. */
export interface MissingChecks {
  readonly found: MissingCheck[];
  /** Whether a value passes without a check. It must not get the result of an equal value, which would confirm a guess. */
  readonly skips: (environment: string, variable: VariableContent) => boolean;
}

export function constrainsValue({ type, allowed, pattern }: ValueRule): boolean {
  return (type !== null && type !== 'string') || allowed.length > 0 || pattern !== '';
}

export function checkValue(rule: ValueRule, value: Uint8Array, matches: (pattern: string, text: string) => boolean): CheckResult {
  const { type, min, max, allowed, pattern } = rule;
  if (type !== null && problemOfType(type, value) !== null) return 'type';
  const text = decodeUtf8(value);
  if (min !== '' && magnitudeOf(type, text) < magnitudeOf(type, min)) return 'min';
  if (max !== '' && magnitudeOf(type, text) > magnitudeOf(type, max)) return 'max';
  if (allowed.length > 0 && !allowed.includes(text)) return 'allowed';
  if (pattern === '') return 'passed';
  if (value.length > matchedBytesMax) return 'length';
  return matches(pattern, text) ? 'passed' : 'pattern';
}

/** Converts a valid number or duration. */
export function magnitudeOf(type: VariableType | null, text: string): number {
  return type === 'duration' ? parseDurationMs(text)! : Number(text);
}

export function writeChecks(writer: ByteWriter, checks: readonly ValueCheck[]): void {
  writer.varint(checks.length);
  for (const { id, result } of checks) writer.raw(id).u8(checkResults.indexOf(result));
}

export function readChecks(reader: ByteReader): ValueCheck[] {
  return reader.list(() => {
    const [id, result] = [reader.raw(checkIdBytes), checkResults[reader.u8()]];
    if (result === undefined) throw new MalformedBytes('an unknown result of a value check');
    return { id, result };
  });
}
