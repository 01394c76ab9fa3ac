import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { useClouds } from './adopted-stores/clouds.ts';

const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)('five mirrors', () => {
  test('after the loss of a cluster, the printed commands bring back each value that had reached a store (ministack, our fakes) or a file', async () => {
    const { cluster, admin, open, aws } = await useClouds(ministack!);
    const command = async (line: string, exitCode = 0): Promise<string> =>
      (await admin.run(`${line} --timeout 2m`, { exitCode })).stdout;
    const targets = {
      files: `--file ${join(cluster.folder, 'files')}`,
      params: `${open['Parameter Store'](aws.region).flags} --target-prefix /acme/`,
      secrets: `${open['Secrets Manager'](aws.region).flags} --target-prefix acme/`,
      vault: open['Key Vault']('lost-day').flags,
      google: open['Secret Manager']('lost-day').flags,
    };
    const names = Object.keys(targets);
    const forAll = (line: string): Promise<string[]> => Promise.all(names.map((name) => command(line.replaceAll('@', name))));
    for (const [name, flags] of Object.entries(targets))
      await command(`mirror create ${name} ${flags} --prefix ${name}/ --selector mirrored=yes`);
    for (const name of ['prod', 'same', 'discarded'])
      await forAll(`create @/${name} KEY=old LATER=old --no-secret --label mirrored=yes --wait mirrored`);
    const backup = join(cluster.folder, 'backup');
    await command(`backup ${backup}`);
    await forAll('set @/prod --secret KEY=new LATER=new SIGNING_KEY=only-copy --wait mirrored');
    await forAll('set @/discarded KEY=wrong --wait mirrored');
    await forAll('create @/new DB_PASSWORD=only-copy --label mirrored=yes --wait mirrored');

    const output = await cluster.restore(backup);
    const proposals = await eventually(
      'the findings of doctor',
      async () => {
        const found = (await command('doctor -o json', 1)).match(/cloud sync pull [^"]*/g) ?? [];
        expect(found).toEqual(
          names
            .toSorted()
            .map((name) => 'cloud sync pull @/discarded @/new @/prod --mirrors @ --overwrite --yes'.replaceAll('@', name)),
        );
        return found;
      },
      120_000,
    );
    await forAll('set @/prod LATER=after-the-restore');
    await command('cloud sync push', 1);
    await forAll('cloud sync push @/discarded --mirrors @ --overwrite');
    await command(proposals[0]!);
    await command(/^ +env-cli (.*)$/m.exec(output)![1]!);
    await command('mirror wait');
    await command('cloud sync check');

    const values: Record<string, string> = {};
    for await (const { name, variables } of cluster.client.environments.list({ view: 'full', selector: 'mirrored=yes' }))
      values[name] = variables.map((each) => `${each.name}=${each.value}${each.secret ? '*' : ''}`).join(' ');
    for (const name of names)
      expect(values).toMatchObject({
        [`${name}/prod`]: 'KEY=new* LATER=after-the-restore SIGNING_KEY=only-copy*',
        [`${name}/new`]: 'DB_PASSWORD=only-copy*',
        [`${name}/same`]: 'KEY=old LATER=old',
        [`${name}/discarded`]: 'KEY=old LATER=old',
      });
  }, 600_000);
});

test('no source, temporary value, mark or slower mirror replaces a value that a restore has lost', async () => {
  const { admin: user, folder, restore } = await useCluster({ needs: 'mirrors' });
  const admin = user.with({ env: { ENV_CLI_TIMEOUT: '2m' } });
  const path = (name: string): string => join(folder, name);
  const valueOf = async (words: string): Promise<string> => (await admin.run(`get ${words} --reveal`)).stdout.trim();
  await admin.runAll(...['a', 'b'].map((name) => `mirror create ${name} --scope / --file ${path(name)}`));
  await admin.runAll(...['base', 'timed', 'marked', 'raced'].map((name) => `create s/${name} V=old`), 'link grant s/base s/');
  await admin.runAll(
    'create s/app --parents s/base',
    'create s/kid --parents s/base',
    'set s/timed V=brief --for 20s',
    `backup ${path('backup')}`,
  );
  await admin.runAll(
    ...['timed', 'base', 'marked', 'raced'].map((name) => `set s/${name} V=new`),
    'set s/kid V=override W=new',
    'mirror wait',
  );
  await admin.runAll('mirror pause a', 'set s/raced V=newest', 'mirror wait b');

  await restore(path('backup'));
  await eventually('the end of the temporary value', async () => (await valueOf('s/timed V')) === 'old');
  await admin.runAll('mark s/marked V --secret');
  await admin.run('cloud sync push', { exitCode: 1 });
  expect((await admin.run('mirror status a')).stderr).not.toContain('--overwrite');
  const { stdout } = await admin.run('cloud sync pull --mirrors a,b --overwrite --yes -o json');
  expect(stdout).toContain('env-cli cloud get s/kid --mirror a --reveal');
  await admin.run('cloud sync push', { exitCode: 1 });
  const values = await Promise.all(['timed V', 'app V', 'marked V', 'kid W', 'raced V'].map((words) => valueOf(`s/${words}`)));
  expect(values).toEqual(['new', 'new', 'new', 'new', 'newest']);
  expect(readFileSync(path('a/s/kid.env'), 'utf8')).toContain('V=override');
  await admin.runAll('set s/kid V=override', 'mirror wait');
}, 600_000);
