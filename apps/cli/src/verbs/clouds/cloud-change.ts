import type { Client, CloudPlace } from '@env-cli/client';
import { losesValue, placeholderOf } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { readAssignments } from '../../arguments/assignments.ts';
import { usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { type EmptyFlags, lossError } from '../../writing/empty-values.ts';
import { type PlaceFlags, placeOf, withStoreClient } from './place.ts';

export interface ChangeFlags extends PlaceFlags, EmptyFlags {
  readonly plain?: boolean;
  readonly unset?: readonly string[];
  readonly ifVersion?: string;
}

type NewValues = Readonly<Record<string, { readonly value: string; readonly plain: boolean }>>;

/** `env-cli cloud create ENVIRONMENT NAME=value…`. */
export async function create(
  invocation: Invocation,
  name: string,
  assignments: readonly string[],
  flags: ChangeFlags,
): Promise<void> {
  const place = await placeOf(invocation, flags);
  const variables = await updatesOf(invocation, assignments, flags);
  invocation.attempt = attemptOf(name);
  const response = await withStoreClient(invocation, (client) => client.clouds.create(place, name, variables));
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, `The store now has ${name}.`);
}

/** `env-cli cloud update ENVIRONMENT [NAME=value…] [--unset A,B]`. */
export async function update(
  invocation: Invocation,
  name: string,
  assignments: readonly string[],
  flags: ChangeFlags,
): Promise<void> {
  const place = await placeOf(invocation, flags);
  const { unset = [] } = flags;
  if (assignments.length === 0 && unset.length === 0) throw usageError('there is nothing to change. Use NAME=value or --unset');
  const set = await updatesOf(invocation, assignments, flags);
  invocation.attempt = attemptOf(name);
  const response = await withStoreClient(invocation, async (client) => {
    const examined = flags.allowEmpty === true ? undefined : await versionWithoutLosses(client, place, name, set);
    const version = flags.ifVersion ?? examined ?? (await versionOf(client, place, name, flags));
    return await client.clouds.update(place, name, { set, unset }, { version });
  });
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, `${name} was changed in the store.`);
}

/** `env-cli cloud delete ENVIRONMENT`. */
export async function remove(invocation: Invocation, name: string, flags: ChangeFlags): Promise<void> {
  const place = await placeOf(invocation, flags);
  invocation.attempt = attemptOf(name);
  const response = await withStoreClient(invocation, async (client) =>
    client.clouds.delete(place, name, { version: await versionOf(client, place, name, flags) }),
  );
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, `${name} was deleted from the store.`);
}

async function updatesOf({ io }: Invocation, assignments: readonly string[], { plain = false }: ChangeFlags): Promise<NewValues> {
  const values = await readAssignments(assignments, io, { literal: false });
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value, plain }]));
}

/** Refuses empty values and placeholders that would replace secrets. Returns the version that it has examined, if any. */
async function versionWithoutLosses(
  client: Client,
  place: CloudPlace,
  environment: string,
  set: NewValues,
): Promise<string | undefined> {
  if (Object.values(set).every(({ value }) => placeholderOf(value) === null)) return undefined;
  const { variables, version } = await client.clouds.get(place, environment);
  const losses = variables
    .filter((each) => Object.hasOwn(set, each.name) && losesValue(set[each.name]!.value, each))
    .map(({ name }) => ({ name, isEmpty: placeholderOf(set[name]!.value) === 'empty', isCertain: true }));
  if (losses.length > 0) throw lossError(environment, losses);
  return version;
}

async function versionOf(client: Client, place: CloudPlace, name: string, { ifVersion }: ChangeFlags): Promise<string> {
  return ifVersion ?? (await client.clouds.get(place, name)).version;
}

function attemptOf(environment: string): Invocation['attempt'] {
  return { environment, checkCommand: `env-cli cloud get ${shellWord(environment)}` };
}
