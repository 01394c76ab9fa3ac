import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { usePaymentsTeam } from './payments-team.ts';

const { root, lea, folder } = await usePaymentsTeam();

const further = 'Variables of further environments can move between mirrors too.';
const movesIn = (text: string): string[] => text.match(/(?<=These variables of ).*?\./g) ?? [];

await root.runAll(
  'create payments/base A=1 B=2 C=3 D=4 E=5',
  'link grant payments/base payments/',
  'create payments/middle --parents payments/base',
  'link grant payments/middle payments/',
  'create payments/live/web --parents payments/middle --template URL=db://${A}',
  'create payments/live/own A=own --parents payments/base',
  `mirror create files --file ${join(folder, 'mirror')} --prefix payments/live/ --variables plain`,
);

test('a mark in a parent names the variables and the mirrors of its dependents, like its dry run', async () => {
  const moves = ['payments/live/web become secrets: A, URL.'];
  expect(movesIn((await root.attempt('mark payments/base A --secret --dry-run')).stderr)).toEqual(moves);
  const text = await root.output('mark payments/base A --secret');
  expect([movesIn(text), text.includes(further)]).toEqual([moves, false]);
  expect(text).toContain('The mirror files delivers no secret variables.');
  expect(movesIn(await root.output('mark payments/base A --no-secret'))).toEqual(['payments/live/web become plain: A, URL.']);
});

test.each([
  ['set', 'B', () => 'set payments/base B=tiger --secret'],
  ['import', 'C', () => `import ${writeIn(folder, 'new.env', 'C=tiger\n')} payments/base --secret`],
])('%s in a parent names the variables that leave the mirrors of its dependents', async (_verb, name, command) => {
  expect(movesIn(await root.output(command()))).toEqual([
    `payments/live/own become secrets: ${name}.`,
    `payments/live/web become secrets: ${name}.`,
  ]);
});

test('a new secret in a parent names the dependent in which it replaces a plain variable of another parent', async () => {
  await root.run('set payments/middle F=6');
  expect(movesIn(await root.output('set payments/middle D=tiger --secret'))).toEqual(['payments/live/web become secrets: D.']);
  await root.run('create payments/late G=7');
  await root.run('link grant payments/late payments/');
  await root.run('link parents payments/live/web payments/middle payments/late');
  expect(movesIn(await root.output('set payments/late F=tiger --secret'))).toEqual(['payments/live/web become secrets: F.']);
});

test('a mark says that further variables can move if the user cannot see a dependent, but a new value does not', async () => {
  await root.run('link grant payments/base other/app');
  await root.run('create other/app --parents payments/base');
  await root.run(`mirror create others --file ${join(folder, 'others')} --prefix other/ --variables plain`);
  const text = await lea.output('mark payments/base E --secret');
  expect(text).toContain(further);
  expect(text).not.toContain('other/app');
  expect(await lea.output('set payments/base E=zebra --secret')).not.toContain('mirror');
});

/** In the commands, APP is a mirrored environment with a plain variable K, and SOURCE has a secret K. */
test.each<[string, readonly string[], string, string]>([
  ['edit', [], 'edit APP --format yaml', 'secrets'],
  ['promote', [], 'promote SOURCE APP K', 'secrets'],
  ['copy', [], 'copy SOURCE APP --replace', 'secrets'],
  ['rollback', ['mark APP K --secret', 'mark APP K --no-secret'], 'rollback APP SECOND', 'secrets'],
  ['mark', ['mark APP K --secret'], 'mark APP K --no-secret', 'plain'],
  ['rollback-of-a-variable', ['mark APP K --secret', 'mark APP K --no-secret'], 'rollback APP SECOND K', 'secrets'],
  ['unset', ['link parents APP SOURCE', 'mark APP K --no-secret'], 'unset APP K', 'secrets'],
  [
    'link-parents',
    ['copy APP SOURCE-plain', 'link grant SOURCE-plain APP', 'link parents APP SOURCE-plain', 'unset APP K'],
    'link parents APP SOURCE',
    'secrets',
  ],
  ['import-of-a-folder', [], 'import FILES payments/live/ --secret', 'secrets'],
])('%s names a variable that moves between mirrors, like its dry run', async (name, steps, command, kind) => {
  const [app, source] = [`payments/live/${name}`, `payments/${name}`];
  writeIn(folder, `${name}/${name}.env`, 'K=tiger\n');
  const env = { EDITOR: `cp ${writeIn(folder, 'edited.yaml', 'variables: { K: { secret: true } }')}` };
  await root.run(`create ${source} K=tiger --secret`);
  await root.run(`link grant ${source} ${app}`);
  const { revision } = JSON.parse(await root.output(`create ${app} K=1 -o json`)) as { revision: number };
  const words: Record<string, string | number> = {
    APP: app,
    SOURCE: source,
    FIRST: revision,
    SECOND: revision + 1,
    FILES: join(folder, name),
  };
  const cli = (line: string): Promise<string> =>
    root.output(
      line.replaceAll(/[A-Z]{3,}/g, (word) => String(words[word])),
      { env },
    );
  for (const step of steps) await cli(step);
  for (const flag of [' --dry-run', '']) expect(movesIn(await cli(command + flag))).toEqual([`${app} become ${kind}: K.`]);
});
