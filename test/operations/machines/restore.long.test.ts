import { writeFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(600_000);
const backupMsMax = 60_000;

describeWhere('the recovery of a cluster from an object store', labMissing() ?? Seaweed.missing(), () => {
  let lab: Lab;
  let store: Seaweed;
  const restore = 'env-cli cluster restore prod --machines 10.0.0.4,10.0.0.5,10.0.0.3 --settle 1ms';
  const folderState = () => lab.sh('find prod -type f ! -path "*/package/*" | sort | xargs sha256sum');

  function drillOpens(present: number): Promise<unknown> {
    return until(async () => {
      const { exitCode, stdout, stderr } = await lab.run('TMPDIR=$PWD/tmp env-cli backup drill prod -o json');
      if (exitCode !== 0 && !stderr.includes('no scheduled backup')) throw new Error(stderr);
      return exitCode === 0 && (JSON.parse(stdout) as { openedValues: { present: number } }).openedValues.present === present;
    }, backupMsMax);
  }

  beforeAll(async () => {
    lab = await Lab.start(5);
    store = await Seaweed.start(lab.ownHost);
    const variables = { ...store.env, AWS_EC2_METADATA_DISABLED: 'true', ENV_CLI_BACKUP_INTERVAL: '5s' };
    writeFileSync(
      lab.path('member.env'),
      Object.entries(variables)
        .map(([name, value]) => `${name}=${value}\n`)
        .join(''),
    );
    await lab.sh(`set -e
      mkdir tmp
      env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice --backup-url '${store.url('prod')}'
      for member in prod/member-*; do cp member.env $member; done
      env-cli cluster apply prod --settle 1ms
      env-cli create app
      env-cli set app KEY=hush --secret
      env-cli backup first.backup`);
  });
  afterAll(async () => {
    await lab.close();
    await store.stop();
  });

  test('a drill needs only the folder, and leaves no files', async () => {
    await drillOpens(1);
    expect(await lab.sh('find tmp -name "env-cli-*"')).toBe('');
  });

  test('a drill deletes its files after a signal', async () => {
    const { stderr } = await lab.run(`TMPDIR=$PWD/tmp env-cli backup drill prod &
      while kill -0 $! && [ ! -d tmp/env-cli-drill-* ]; do sleep 0.02; done; kill $!; wait`);
    expect(stderr).toContain('interrupted');
    expect(await lab.sh('find tmp -name "env-cli-*"')).toBe('');
  });

  test('a dry run and each refusal of a restore change nothing', async () => {
    const before = await folderState();
    await Promise.all([lab.machine(1).destroy(), lab.machine(2).destroy()]);
    await expect(lab.sh(restore)).rejects.toThrow('two clusters could serve at once');
    await lab.machine(3).sh('systemctl kill -s KILL env-cli-server; systemctl stop env-cli-server');
    expect(await lab.sh(`${restore} --dry-run`)).toMatch(/the newest of: the data on \S+\.3, s3:/);
    expect(await lab.sh(`${restore} --dry-run --from first.backup`)).toContain(lab.local('the data on 10.0.0.3 can be newer'));
    await lab.machine(3).destroy();
    await lab.machine(3).powerOn();
    await lab.sh('XDG_CONFIG_HOME=$PWD/other-config env-cli cluster init other --machines 10.0.0.4 --admin bob');
    await expect(lab.sh('env-cli cluster restore other --from first.backup')).rejects.toThrow('is a backup of the cluster');
    expect(await lab.sh(`${restore} --dry-run`)).toContain('It has 1 environment');
    expect(await folderState()).toBe(before);
    expect(await lab.machine(4).sh('ls /etc /opt')).not.toContain('env-cli');
  });

  test('a restore refuses a folder without the master key of the backup', async () => {
    await lab.sh(
      'cp prod/member-1/master.key earlier.key; for member in prod/member-*; do cp other/member-1/master.key $member; done',
    );
    const before = await folderState();
    await expect(lab.sh(restore)).rejects.toThrow('which the folder lacks');
    expect(await folderState()).toBe(before);
  });

  test('a restore with an earlier master key ends although it is killed at each step', async () => {
    await lab.sh('mkdir prod/master-keys && cp earlier.key prod/master-keys/');
    const steps = await lab.killAtEachStep(restore, /==> .*/);
    expect(steps).toContain(lab.local('==> Restoring member 2 on 10.0.0.5'));
    expect(await lab.sh('env-cli get app --reveal')).toContain('hush');
    expect(await lab.sh('cat prod/master-keys/*')).toContain(await lab.sh('cat other/member-1/master.key'));
  });

  test('a restored cluster keeps access control, uploads backups, and equals its folder', async () => {
    await lab.sh('env-cli set app SECOND=quiet --secret && env-cli certs user eve --directory prod/certs');
    await expect(lab.sh('env-cli get app --cert prod/certs/user-eve.pem --key prod/certs/user-eve-key.pem')).rejects.toThrow(
      /PERMISSION_DENIED|may not|right/,
    );
    await drillOpens(2);
    expect((await lab.sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
  });

  test('a restore takes the stored backup if the survivor has older data', async () => {
    await lab.machine(3).sh('systemctl stop env-cli-server');
    await lab.sh('env-cli set app THIRD=later --secret --timeout 1m');
    await drillOpens(3);
    await Promise.all(
      [4, 5].map((number) =>
        lab
          .machine(number)
          .destroy()
          .then(() => lab.machine(number).powerOn()),
      ),
    );
    expect(await lab.run(restore)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('is restored from s3:') });
    expect(await lab.sh('env-cli get app THIRD --reveal')).toBe('later\n');
  });
});
