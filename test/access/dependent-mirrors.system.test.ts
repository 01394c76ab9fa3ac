import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { attempt, file, folder, output, useApprovalCluster } from './approval-cluster.ts';

useApprovalCluster(1);

const further = 'Variables of further environments can move between mirrors too.';
const movesIn = (text: string): string[] => text.match(/(?<=These variables of ).*?\./g) ?? [];

beforeAll(async () => {
  for (const command of [
    'create payments/base A=1 B=2 C=3 D=4 E=5',
    'link grant payments/base payments/',
    'create payments/middle --parents payments/base',
    'link grant payments/middle payments/',
    'create payments/live/web --parents payments/middle --template URL=db://${A}',
    'create payments/live/own A=own --parents payments/base',
    `mirror create files --file ${join(folder, 'mirror')} --prefix payments/live/ --variables plain`,
  ])
    await output('root', command);
});

test('a mark in a parent names the variables and the mirrors of its dependents, like its dry run', async () => {
  const moves = ['payments/live/web become secrets: A, URL.'];
  expect(movesIn((await attempt('root', 'mark payments/base A --secret --dry-run')).stderr)).toEqual(moves);
  const text = await output('root', 'mark payments/base A --secret');
  expect([movesIn(text), text.includes(further)]).toEqual([moves, false]);
  expect(text).toContain('The mirror files delivers no secret variables.');
  expect(movesIn(await output('root', 'mark payments/base A --no-secret'))).toEqual(['payments/live/web become plain: A, URL.']);
});

test.each([
  ['set', 'B', () => 'set payments/base B=tiger --secret'],
  ['import', 'C', () => `import ${file('new.env', 'C=tiger\n')} payments/base --secret`],
])('%s in a parent names the variables that leave the mirrors of its dependents', async (_verb, name, command) => {
  expect(movesIn(await output('root', command()))).toEqual([
    `payments/live/own become secrets: ${name}.`,
    `payments/live/web become secrets: ${name}.`,
  ]);
});

test('a new secret in a parent names the dependent in which it replaces a plain variable of another parent', async () => {
  await output('root', 'set payments/middle F=6');
  expect(movesIn(await output('root', 'set payments/middle D=tiger --secret'))).toEqual(['payments/live/web become secrets: D.']);
  await output('root', 'create payments/late G=7');
  await output('root', 'link grant payments/late payments/');
  await output('root', 'link parents payments/live/web payments/middle payments/late');
  expect(movesIn(await output('root', 'set payments/late F=tiger --secret'))).toEqual(['payments/live/web become secrets: F.']);
});

test('a mark says that further variables can move if the user cannot see a dependent, but a new value does not', async () => {
  await output('root', 'link grant payments/base other/app');
  await output('root', 'create other/app --parents payments/base');
  await output('root', `mirror create others --file ${join(folder, 'others')} --prefix other/ --variables plain`);
  const text = await output('lea', 'mark payments/base E --secret');
  expect(text).toContain(further);
  expect(text).not.toContain('other/app');
  expect(await output('lea', 'set payments/base E=zebra --secret')).not.toContain('mirror');
});

/** In the commands, APP is a mirrored environment with a plain variable K, and SOURCE has a secret K. */
test.each<[string, readonly string[], string, string]>([
  ['edit', [], 'edit APP --format yaml', 'secrets'],
  ['promote', [], 'promote SOURCE APP K', 'secrets'],
  ['copy', [], 'copy SOURCE APP --replace', 'secrets'],
  ['rollback', ['mark APP K --secret'], 'rollback APP FIRST', 'plain'],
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
  mkdirSync(join(folder, name));
  file(`${name}/${name}.env`, 'K=tiger\n');
  const env = { PATH: process.env['PATH']!, EDITOR: `cp ${file('edited.yaml', 'variables: { K: { secret: true } }')}` };
  await output('root', `create ${source} K=tiger --secret`);
  await output('root', `link grant ${source} ${app}`);
  const { revision } = JSON.parse(await output('root', `create ${app} K=1 -o json`)) as { revision: number };
  const words: Record<string, string | number> = {
    APP: app,
    SOURCE: source,
    FIRST: revision,
    SECOND: revision + 1,
    FILES: join(folder, name),
  };
  const cli = (line: string): Promise<string> =>
    output(
      'root',
      line.replaceAll(/[A-Z]{3,}/g, (word) => String(words[word])),
      { env },
    );
  for (const step of steps) await cli(step);
  for (const flag of [' --dry-run', '']) expect(movesIn(await cli(command + flag))).toEqual([`${app} become ${kind}: K.`]);
});
