import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { platformsUnderTest } from '../../../libs/mirrors/providers/lists/src/testing/platform-under-test.ts';
import { usePlatformCluster } from './platform-cluster.ts';

test.each(await platformsUnderTest())(
  'a mirror to $platform.name serves a project in use, from its preview through a crash and a restore to its deletion',
  async (underTest) => {
    const { cluster, fake, place, target, edit, values } = await usePlatformCluster(underTest, { access: true });
    const admin = cluster.admin.with({ env: { ENV_CLI_TIMEOUT: '2m' } });
    const show = async (line: string, exitCode = 0): Promise<string> => {
      const output = await admin.output(line, { exitCode });
      expect(output).not.toContain('planted');
      return output;
    };
    edit('THEIRS', 'planted-theirs', true);
    edit('TOKEN', 'planted-existing', true);
    const theirs = { THEIRS: 'planted-theirs*' };
    await admin.runAll('create shop/ci LEVEL=info', 'set shop/ci --secret TOKEN=planted-first SAME=planted-same');

    const create = `mirror create ci ${target} --scope shop/ci`;
    expect(await show(`${create} --dry-run`)).toMatch(/TOKEN: it already exists/);
    const preview = await show(`${create} --existing-variables replace --dry-run`);
    expect(preview).toContain('replaces the existing values of: TOKEN');
    expect(preview).toContain(underTest.platform.unnoticed);
    expect(fake.requests.filter(({ method }) => method !== 'GET')).toEqual([]);

    await show(create);
    await show('mirror wait ci', 1);
    expect(values()).toEqual({ ...theirs, TOKEN: 'planted-existing*', SAME: 'planted-same*', LEVEL: 'info' });
    expect(await show('mirror status ci')).toContain(underTest.platform.takesEffect);
    await show('mirror update ci --existing-variables replace');
    await show('mirror wait ci');
    await show('mirror test ci');
    const delivered = { ...theirs, TOKEN: 'planted-first*', SAME: 'planted-same*', LEVEL: 'info' };
    expect(values()).toEqual(delivered);

    await show('set shop/ci TOKEN=planted-second LEVEL=debug --wait mirrored');
    expect(values()).toEqual({ ...delivered, TOKEN: 'planted-second*', LEVEL: 'debug' });
    await show('rollback shop/ci 2 --yes --wait mirrored');
    expect(values()).toEqual(delivered);
    await show('cloud list --mirror ci');
    await show('cloud sync check --mirrors ci');

    edit('LEVEL', 'edited', false);
    place.delete('SAME');
    expect(await show('cloud sync push --mirrors ci')).toContain('repaired LEVEL, SAME');
    edit('TOKEN', 'planted-edited', true);
    await show('cloud sync push --mirrors ci --overwrite');
    expect(values()).toEqual(delivered);

    let crash: Promise<unknown> | undefined;
    fake.afterChange = async () => {
      if (values()['TOKEN'] === 'planted-third*' || values()['NEW'] !== undefined)
        await (crash ??= cluster.processes.end(1, 'SIGKILL'));
    };
    await admin.attempt('set shop/ci --secret TOKEN=planted-third NEW=planted-new');
    await until(() => crash !== undefined);
    await crash;
    await cluster.processes.startStopped();
    await show('rollback shop/ci 2 --yes --wait mirrored');
    expect(values()).toEqual(delivered);

    const backup = join(cluster.folder, 'backup');
    await admin.runAll(
      `backup ${backup}`,
      'set shop/ci TOKEN=planted-lost LEVEL=lost --wait mirrored',
      'set shop/ci --secret LATER=planted-later --wait mirrored',
    );
    const lost = values();
    await cluster.restore(backup, '--access=keep');
    await admin.waitFor('mirror status ci', 'Set the variable again');
    await show('mirror status ci');
    await show('doctor', 1);
    expect(values()).toEqual(lost);
    await show('cloud sync pull shop/ci --mirrors ci --overwrite --yes');
    await show('set shop/ci TOKEN=planted-again --wait mirrored');
    expect(values()).toEqual({ ...lost, TOKEN: 'planted-again*' });
    await show('cloud sync push shop/ci --mirrors ci --overwrite');
    expect(values()).toEqual({ ...delivered, TOKEN: 'planted-again*', LEVEL: 'lost' });

    await show('mirror delete ci --yes');
    await admin.waitFor('mirror list -o json', /"mirrors": ?\[\]/);
    expect(new Set(place.entries().map(({ name, note }) => name + note))).toEqual(new Set(['THEIRS', 'TOKEN']));
  },
  600_000,
);
