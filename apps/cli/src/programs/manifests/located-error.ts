import { EnvCliError } from '@env-cli/client';

import { CliError, exitCodes, ProtectedError, refusedError, WithoutEffectError } from '../../errors/cli-error.ts';
import { type Attempt, failureOf } from '../../errors/failure.ts';
import { formatSource, type SchemaManifest, type Source } from '../../manifest-format/manifest.ts';
import { formatCount } from '../../output/text.ts';
import type { EnvironmentStep } from './plan.ts';

/** Adds the place in the input to a refusal of the cluster. */
export function locatedError(error: unknown, source: Source | undefined, now: Date, attempt: Attempt = {}): CliError {
  const { exitCode, message } = failureOf(error, { ...attempt, checkCommand: 'env-cli diff -f PATH' }, now);
  const isLocated = source !== undefined && exitCode !== exitCodes.unavailable;
  return new CliError(exitCode, isLocated ? `${formatSource(source)}: ${message}` : message, { cause: error });
}

/** Finds the object and the variable that a refusal of a write of these steps concerns. */
export function locatedWriteError(error: unknown, steps: readonly EnvironmentStep[], now: Date): CliError {
  if (!(error instanceof EnvCliError)) throw error;
  const { metadata, violations } = error.details;
  if (error.reason === 'PROTECTED') return new ProtectedError(metadata['environment'] ?? '');
  if (error.reason === 'CONDITION_FAILED') return changedSincePlan(metadata['environment'] ?? 'an environment');
  const field = violations[0]?.field ?? metadata['field'] ?? '';
  const [, operationAt, variableAt] = /^(?:write\.)?operations\[(\d+)\](?:\.variables\[(\d+)\])?/.exec(field) ?? [];
  const operation = steps.flatMap(({ operations }) => operations)[Number(operationAt)];
  const environment = operation?.environment ?? metadata['environment'];
  const manifestOf = (name?: string) => steps.find(({ condition }) => condition.environment === name)?.manifest;
  const manifest = manifestOf(environment);
  const name = operation?.kind === 'set' ? Object.keys(operation.variables)[Number(variableAt)] : undefined;
  const variable = manifest?.variables?.find((each) => each.name === (name ?? metadata['variable']));
  return locatedError(
    error,
    (variable ?? manifest ?? manifestOf(metadata['source']))?.source,
    now,
    name === undefined ? {} : { fields: { value: `the value of ${name}`, template: `the template of ${name}` } },
  );
}

/** Finds the rule that a refusal of a schema concerns. */
export function locatedSchemaError(error: unknown, { source, ruleSources }: SchemaManifest, now: Date): CliError {
  const field = error instanceof EnvCliError ? error.details.violations[0]?.field : undefined;
  const [, key = '', part = ''] = /\.variables\[([^\]]+)\](?:\.(\w+))?/.exec(field ?? '') ?? [];
  // Members identify a rule by its position or by its name.
  const variable = [...ruleSources.keys()][Number.parseInt(key, 10)] ?? key;
  const rule = ruleSources.get(variable);
  if (rule === undefined) return locatedError(error, source, now);
  const name = { '': 'rule', allowed: 'enum', max_age: 'maxAge' }[part] ?? part;
  return locatedError(error, rule, now, { fields: { [part]: `the ${name} of ${variable}` } });
}

export function changedSincePlan(what: string): CliError {
  return new CliError(
    exitCodes.conflict,
    `another client changed ${what} after the plan was made. For a new plan, run the command again.`,
  );
}

export function needsSplit({ length }: readonly EnvironmentStep[]): CliError {
  return refusedError(
    `the changes of ${formatCount(length, 'environment')} do not fit into one atomic write. To allow several writes, add --split.`,
  );
}

/** The message for a plan of which a part is written. It must not say that nothing was written. */
export function problemAfterWrites(error: CliError): string {
  if (error instanceof WithoutEffectError) return error.problem;
  // A busy member says that about the one call.
  return error.cause instanceof EnvCliError && error.cause.reason === 'TOO_BUSY' ? 'the cluster is too busy.' : error.message;
}

export function withNothingWritten(error: CliError): CliError {
  // The outcome of a write without a response is unknown.
  if (error.exitCode === exitCodes.unavailable || error instanceof WithoutEffectError) return error;
  return new CliError(error.exitCode, `${error.message} Nothing was written.`);
}
