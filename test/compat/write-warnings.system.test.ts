import { expect, jest, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(180_000);

const member = await UpgradedMember.start('level-6-b6c5635');
const { admin, folder } = member.kit;

const messages = async (line: string): Promise<string> => (await admin.attempt(line)).stderr;

test('at a member of 0.6.0, the command line writes, keeps its refusals, and prints the notes that it gets', async () => {
  const [, revision] = /^app was created at revision (\d+)\.\n$/.exec(await messages('create app A=1 --generate KEY'))!;
  expect(await messages('set app A=2 --dry-run')).toContain('was incomplete');
  await member.present('set app A=2 --for 1h');
  expect(await messages('set app A=2')).toContain('has cancelled the return of A');
  expect(await messages(`rollback app ${revision}`)).toMatch(/^app has the state .*\n$/);
  await member.present('create empty KEY=');
  expect(await messages('promote empty app KEY')).toContain('KEY would become empty');
  await member.present(`mirror create files --file ${folder}/mirror --variables plain`);
  expect(await messages('mark app A --secret')).toMatch(/^These variables of app become secrets: A\./);
});

test('at a member of 0.6.0, a copy keeps a rotated secret', async () => {
  await admin.run("create db KEY=rotated --secret --reason 'rotation 1: idle'");
  await member.present('create stale KEY=old');
  expect(await messages('copy stale db --replace')).toContain('--include-rotated');
  expect(await member.present('get db KEY --reveal')).toBe('rotated\n');
});

test('the command line of 0.6.0 writes at a present member, and gets its warnings as notes', async () => {
  await member.restart('present');
  const { revision } = JSON.parse(await member.released('create old A=1 -o json')) as { revision: number };
  await member.released('mark old A --secret');
  expect(await member.released('mark old A --no-secret --dry-run -o json')).toContain('A loses the secret mark');
  for (const line of ['rename old A B', `rollback old ${revision}`]) await member.released(line);
  expect(await member.present('get old A')).toBe('1\n');
});
