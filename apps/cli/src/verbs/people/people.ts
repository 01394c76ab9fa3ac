import type { Client, Person } from '@env-cli/client';

import { type ConfirmFlags, confirm, isConfirmed } from '../../arguments/confirm.ts';
import { requireNoToken } from '../../arguments/misplaced-token.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { formatCredential } from '../access/credential-text.ts';
import { formatGrant } from '../access/scope.ts';
import { explainEarlierVersion } from '../access/people-level.ts';

const peopleColumns: readonly Column[] = [
  { title: 'NAME' },
  { title: 'STATE' },
  { title: 'LOGINS' },
  { title: 'PASSKEYS' },
  { title: 'LAST USED' },
  { title: 'ROLES', wraps: true },
];

const credentialColumns: readonly Column[] = [
  { title: 'ID' },
  { title: 'KIND' },
  { title: 'STATE' },
  { title: 'DEVICE', optional: true },
  { title: 'CREATED' },
  { title: 'ENDS', optional: true },
  { title: 'LAST USED' },
  { title: 'FROM', wraps: true },
];

const dayOf = (time: Date | null, absent = 'never'): string => time?.toISOString().slice(0, 10) ?? absent;

async function peopleOf({ people }: Client, name: string): Promise<Person[]> {
  const found: Person[] = [];
  try {
    for await (const person of people.list(name)) found.push(person);
  } catch (error) {
    explainEarlierVersion(error);
  }
  return found;
}

/** `env-cli people list`. */
export async function listPeople(invocation: Invocation): Promise<void> {
  const people = await withClient(invocation, (client) => peopleOf(client, ''));
  if (await printAsData(invocation, people)) return;
  if (people.length === 0)
    return await printMessage(invocation.io, "You can see no people. An administrator can run 'env-cli invite NAME'.");
  const rows = people.map(({ name, blocked, credentials, lastUseDay, grants }) => {
    const [logins, passkeys, links] = (['login', 'passkey', 'login-link'] as const).map(
      (wanted) => credentials.filter(({ kind }) => kind === wanted).length,
    );
    const state = blocked ? 'blocked' : logins! + passkeys! > 0 ? 'active' : links! > 0 ? 'invited' : 'no login';
    const roles = grants.map(({ role, environments }) => (environments === '' ? role : `${role}:${environments}`));
    return [cell(name), state, String(logins), String(passkeys), dayOf(lastUseDay), cell(roles.join(' '))];
  });
  await printData(invocation.io, formatTable(peopleColumns, rows, invocation));
}

/** `env-cli people show [NAME]`. */
export async function showPerson(invocation: Invocation, given: string | undefined): Promise<void> {
  requireNoToken(given ?? '');
  const { name, person } = await withClient(invocation, async (client) => {
    const wanted = given ?? (await client.access.whoAmI()).principal ?? '';
    return { name: wanted, person: wanted === '' ? undefined : (await peopleOf(client, wanted))[0] };
  });
  if (person === undefined) {
    const isAnonymous = given === undefined && name === '';
    const problem = isAnonymous ? 'you are not logged in, so name a person' : `the cluster has no person '${oneLine(name)}'`;
    throw new CliError(exitCodes.notFound, `${problem}. To list the people, run 'env-cli people list'`);
  }
  if (await printAsData(invocation, person)) return;
  const { createdBy, createTime, allowsCertificate, blocked, grants, credentials } = person;
  const facts = [
    `${name}, invited by ${createdBy} on ${dayOf(createTime)}`,
    ...(blocked ? ['An administrator has blocked this person.'] : []),
    ...(allowsCertificate ? ['A client certificate with this name counts too.'] : []),
    ...grants.map(formatGrant),
  ];
  const rows = credentials.map(
    ({ id, kind, state, current, client, label, createTime: made, expireTime, lastUseDay, parent, invitedBy }) => [
      id,
      kind,
      current ? 'this login' : state,
      cell([label, client && `(${client.replace('-', ' ')})`].filter(Boolean).join(' ')),
      formatTime(made),
      dayOf(expireTime, ''),
      dayOf(lastUseDay),
      cell([parent, invitedBy && `by ${invitedBy}`].filter(Boolean).join(' ')),
    ],
  );
  await printData(invocation.io, `${facts.map(oneLine).join('\n')}\n\n${formatTable(credentialColumns, rows, invocation)}`);
}

/** `env-cli people end ID` and `env-cli people revoke ID`. */
export async function endCredential(invocation: Invocation, given: string, revoke: boolean, flags: ConfirmFlags): Promise<void> {
  const { io } = invocation;
  // After a leak, the user can have a whole login link.
  const id = /envcli_[\dA-Za-z]{60}/.exec(given)?.[0] ?? given;
  if (id === '') throw usageError("the id is empty. To find it, run 'env-cli people show NAME'");
  invocation.attempt = { checkCommand: 'env-cli people list' };
  const isDryRun = flags.dryRun === true;
  const ended = await withClient(invocation, async ({ people }) => {
    if (revoke && !isConfirmed(flags) && !isDryRun) {
      const planned = (await people.end(id, { revoke, dryRun: true }).catch(explainEarlierVersion)) ?? [];
      if (planned.length > 1) {
        for (const each of planned) await printMessage(io, `This ends the ${formatCredential(each)}.`);
        await confirm(io, 'Continue?');
      }
    }
    return await people.end(id, { revoke, dryRun: isDryRun }).catch(explainEarlierVersion);
  });
  if (ended === null)
    throw new CliError(
      exitCodes.notFound,
      "you can end no login, login link or passkey with this id. To find the id, run 'env-cli people show NAME'",
    );
  if (await printAsData(invocation, { ended, done: !isDryRun })) return;
  await printData(io, ended.map((each) => `end  ${formatCredential(each)}\n`).join(''));
  if (isDryRun) await printMessage(io, 'Nothing was changed.');
  else if (ended.length === 0) await printMessage(io, 'It had already ended.');
  if (revoke && !isDryRun)
    await printMessage(
      io,
      "Tokens and grants that a thief has made stay. Find them with 'env-cli audit search --verb grant --who NAME'.",
    );
}
