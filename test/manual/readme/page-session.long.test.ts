import { mkdirSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { sh, StartedCluster, userEnv } from './installation.ts';
import { commandsOf, sessionOf, writeShopFiles } from './page-session.ts';

jest.setTimeout(180_000);

/** Their output has ports or paths, or depends on timing: a slow count of objects is cut short, and a scan can repair drift first. */
const varyingOutput = /^(\$ env-cli (?:setup|cluster status|mirror list|mirror create|cloud sync push).*\n)(?:(?!\$ ).*\n)*/gm;

const stable = (session: string): string => session.replaceAll(varyingOutput, '$1').replaceAll(/[\d-]{10} [\d:]{8}Z/g, 'TIME');

/** The pages of one session continue each other. */
const sessions = [
  {
    pages: ['guide/first-steps', 'install/installation', 'guide/import', 'guide/consuming', 'guide/inheritance', 'programs/run'],
  },
  { pages: ['guide/mirrors'] },
];

test.each(sessions)('the manual shows the real output of a new trial cluster: $pages', async ({ pages }) => {
  const user = useFolder();
  mkdirSync(join(user, 'bin'));
  symlinkSync(resolve('apps/cli/bin/env-cli.js'), join(user, 'bin', 'env-cli'));
  const base = userEnv(process.execPath);
  const env = { ...base, PATH: `${join(user, 'bin')}:${base['PATH']}`, XDG_CONFIG_HOME: user };
  writeShopFiles(user);
  const shown = pages
    .map((page) => sessionOf(`docs/${page}.md`))
    .join('')
    .replaceAll('/tmp/', `${user}/`);
  const cluster = await StartedCluster.start(user, env, ['env-cli']);
  atEnd(() => cluster.stop());
  await cluster.ready();
  // Some examples show a refusal.
  const real = commandsOf(shown).map((line) => `$ ${line}\n${sh(`exec 2>&1; ${line} || true`, user, cluster.clientEnv)}`);
  expect(real.length).toBeGreaterThan(8);
  expect(stable(real.join(''))).toBe(stable(shown));
});
