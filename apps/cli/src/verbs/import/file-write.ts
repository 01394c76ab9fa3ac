import type { Client, Condition, Environment, Operation, Updates, Variable, WriteOptions } from '@env-cli/client';
import { type ResolvedVariable, withContainers } from '@env-cli/formats';

import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import {
  type FileContent,
  type KeptValues,
  keptValuesOf,
  lossError,
  needsGuard,
  readIfAllowed,
  withoutKept,
} from '../../writing/kept-values.ts';
import { formatMarked } from '../../writing/marked-secrets.ts';
import { sendWrite, type SentWrite } from '../../writing/send-write.ts';
import { untilUnchanged } from '../../writing/value-guard.ts';
import type { ImportFlags } from './import-flags.ts';
import { detectedSecrets } from './secret-marks.ts';

export interface FileWrite extends SentWrite {
  /** The variables that `--detect-secrets` has marked. */
  readonly detected: readonly string[];
  /** The inherited variables and templates to which the file gives an own value. */
  readonly overridden: readonly string[];
  /** The variables that are secrets because they contain one. */
  readonly marked: readonly string[];
  /** The variables before the write. Empty without the right to read them. */
  readonly before: readonly Variable[];
  readonly kept: KeptValues;
}

/** Writes the variables of a file, unless one of them would replace a secret by an empty value or a placeholder. */
export async function writeFileVariables(
  invocation: Invocation,
  client: Client,
  file: FileContent,
  options: WriteOptions,
  flags: ImportFlags,
): Promise<FileWrite> {
  const write = (): Promise<FileWrite> => readAndWrite(invocation, client, file, options, flags);
  return await (needsGuard(file, flags) ? untilUnchanged(write) : write());
}

async function readAndWrite(
  invocation: Invocation,
  client: Client,
  file: FileContent,
  options: WriteOptions,
  flags: ImportFlags,
): Promise<FileWrite> {
  const { environment } = file;
  const { ifRevision, create: createIfAbsent = false } = flags;
  const replace = flags.replace === true;
  const masked = await readIfAllowed(client, environment, 'masked');
  const kept = await keptValuesOf(client, file, masked, flags);
  if (kept.problem !== null) throw lossError(kept.problem, `Nothing was written to ${environment}. `);
  const before = masked?.variables ?? [];
  // The member cannot know what a reference has copied, so the containers of its guesses are found here.
  const guessed =
    flags.detectSecrets || file.resolved?.length ? detectedSecrets(withoutKept(file.variables, kept, null), before) : [];
  const detected = flags.detectSecrets ? guessed : [];
  const declared = { ...file.variables };
  for (const name of detected) {
    const update = declared[name]!;
    declared[name] = { ...(typeof update === 'string' ? { value: update } : update), secret: true };
  }
  const containers = secretContainers(file, before, guessed).filter(({ name }) => !kept.names.has(name));
  const given: Updates = {
    ...declared,
    ...Object.fromEntries(
      containers.map(({ name, value }) => [name, { ...propertiesOf(file.variables[name]!), value, secret: true }]),
    ),
  };
  const found = { detected, marked: containers.map(({ name }) => name), before, kept };
  const send = async (
    operations: readonly Operation[],
    revision: number | undefined,
    home: string | undefined,
  ): Promise<SentWrite> => {
    const atRevision: Condition[] = revision === undefined ? [] : [{ kind: 'at-revision', environment, revision }];
    const write = { operations, conditions: [...atRevision, ...kept.conditions] };
    const placed = { ...options, ...(ifRevision === undefined && home !== undefined && { home }) };
    // Only an environment with a secret can have a rotation, and only `--replace` removes variables from an adopted store.
    if (flags.isBulk && !replace && !before.some(({ secret }) => secret)) {
      const response = await client.environments.write(write, placed);
      for (const line of formatMarked(invocation, response.marked)) await printMessage(invocation.io, line);
      return { response, warnings: null, rotated: [] };
    }
    return await sendWrite(invocation, client, { ...write, options: placed, keepsRotated: !flags.includeRotated }, flags);
  };
  if (masked === null || !(masked.links?.parents.length || masked.variables.some(isDerived))) {
    const variables = withoutKept(given, kept, replace ? masked : null);
    const operation: Operation = { kind: replace ? 'replace' : 'set', environment, variables, createIfAbsent };
    const sent = await send([operation], ifRevision, kept.conditions.length === 0 ? undefined : masked?.home);
    return { ...found, ...sent, overridden: [] };
  }
  // An export contains resolved values, so a derived variable with an equal value keeps its link.
  const written = withoutKept(given, kept, null);
  const derivedOf = ({ variables }: Environment): Variable[] =>
    variables.filter((each) => isDerived(each) && Object.hasOwn(written, each.name));
  const needsSecrets = derivedOf(masked).some(({ secret }) => secret);
  const present = (needsSecrets ? await readIfAllowed(client, environment, 'full') : null) ?? masked;
  const derived = derivedOf(present);
  const linked = new Set(derived.filter((each) => holds(each, written[each.name]!)).map(({ name }) => name));
  const removed = present.variables.filter(({ name, origin }) => replace && origin === undefined && !Object.hasOwn(given, name));
  const sent = await send(
    [
      { kind: 'set', environment, variables: Object.fromEntries(Object.entries(written).filter(([name]) => !linked.has(name))) },
      { kind: 'unset', environment, names: removed.map(({ name }) => name) },
    ],
    ifRevision ?? (replace ? present.modifyRevision : undefined),
    present.home,
  );
  return { ...found, ...sent, overridden: derived.map(({ name }) => name).filter((name) => !linked.has(name)) };
}

/** The variables into which a reference has copied a secret. A variable keeps its present mark, unless the import declares one. */
function secretContainers(
  { variables, resolved = [] }: FileContent,
  before: readonly Variable[],
  guessed: readonly string[],
): readonly ResolvedVariable[] {
  const stored = new Set([...guessed, ...before.filter(({ secret }) => secret).map(({ name }) => name)]);
  const isSecret = (name: string): boolean => {
    const update = variables[name]!;
    return (typeof update === 'string' ? undefined : update.secret) ?? stored.has(name);
  };
  const secrets = withContainers(resolved.map(({ name }) => name).filter(isSecret), resolved);
  return resolved.filter(({ sources }) => sources.some((source) => secrets.has(source)));
}

function propertiesOf(update: Updates[string]): { readonly comment?: string } {
  return typeof update === 'string' || update.comment === undefined ? {} : { comment: update.comment };
}

function isDerived({ origin, template }: Variable): boolean {
  return origin !== undefined || template !== undefined;
}

function holds({ value, template, secret }: Variable, update: Updates[string]): boolean {
  if (typeof update === 'string') return update === value;
  return (
    ('template' in update ? update.template === template?.text : update.value === value) && (update.secret ?? secret) === secret
  );
}
