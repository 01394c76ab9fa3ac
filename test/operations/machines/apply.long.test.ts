import { readFileSync, writeFileSync } from 'node:fs';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Machine } from '../../../apps/cli/src/programs/machines/machine.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(600_000);

const apply = 'env-cli cluster apply prod --settle 0s --wait 90s';
const step = /(?<===> )\w+( member \d)?/;
let lab: Lab;

const onAll = (line: string): Promise<string[]> => Promise.all(lab.machines.map((machine) => machine.sh(line)));
const processes = (): Promise<string[]> => onAll('systemctl show -p MainPID env-cli-server');
const states = (): Promise<string[]> => onAll('systemctl show -p MainPID env-cli-server; sha256sum /etc/env-cli/*');
const failureOf = async (line: string): Promise<string> => {
  const { exitCode, stderr } = await lab.run(line);
  return exitCode === 0 ? 'no failure' : stderr;
};

// The tests continue with the cluster of the first one.
describeWhere('cluster apply', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(3);
    await lab.sh('env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice && cp -a prod unused');
  });
  afterAll(() => lab.close());

  test('a user with sudo installs empty machines, with a kill at each step', async () => {
    expect(await lab.sh(`${apply} --dry-run`)).toMatch(/^member 1 on \S+: install\n/);
    expect(await onAll('ls /opt')).toEqual(['', '', '']);
    const steps = await lab.killAtEachStep(`${apply} --ssh-user operator`, step);
    expect(steps).toEqual(['Sending', 'Preparing', 'Starting member 1', 'Starting member 2', 'Starting member 3']);
    await lab.sh('env-cli create shop/prod COLOR=blue');
    expect(await lab.sh('find prod -name new-cluster')).toBe('');
    expect(await lab.machine(1).sh('cd /etc/env-cli; stat -c %a *key* .record.json')).toBe('600\n600\n600\n');
  });

  test('without an edit, no member restarts, also if an editor has added a byte order mark and CRLF', async () => {
    const before = await states();
    const path = lab.path('prod/member-1/member.toml');
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, `\uFEFF${text.replaceAll('\n', '\r\n')}`);
    expect((await lab.sh(apply)).match(/no change/g)).toHaveLength(3);
    writeFileSync(path, text);
    expect(await states()).toEqual(before);
  });

  test.each([
    ['an unknown option', 'echo "colour = 1" >>member-3/member.toml', /server refuses.*colour/],
    ['a wrong variable', 'echo ENV_CLI_SERVER_DRAIN_TIMEOUT=soon >member-3/member.env', /server refuses.*DRAIN_TIMEOUT/],
    ['a wrong master key', 'head -c 32 /dev/urandom | base64 >member-3/master.key', /lacks the master key/],
    ['no master key', 'rm member-3/master.key; sed -i /master.key/d member-3/*.service', /still uses the master key/],
    [
      'a credential that only root can read',
      'echo {} >member-3/gcs.json; echo GOOGLE_APPLICATION_CREDENTIALS=/etc/env-cli/gcs.json >member-3/member.env',
      /only root can read .* LoadCredential=gcs.json:/,
    ],
    ['the key of another certificate', 'cp member-1/member-key.pem member-3/', /does not belong to the certificate/],
    ['exchanged machines', String.raw`sed -i 's/\.1$/.x/; s/\.2$/.1/; s/\.x$/.2/' machines`, /belongs to another member/],
  ])('a folder with %s is refused before any change', async (_what, edit, reason) => {
    const before = await states();
    await lab.sh(`rm -rf wrong; cp -a prod wrong; cd wrong; echo '# edit' >>member-1/member.toml; ${edit}`);
    expect(await failureOf(apply.replace('prod', 'wrong'))).toMatch(reason);
    expect(await states()).toEqual(before);
  });

  test('an edit reaches each process with one restart, with a kill at each step', async () => {
    const variables = `CLOUD_SECRET=planted\nCA="${readFileSync(lab.path('prod/certs/ca.pem'), 'utf8')}"\n`;
    await lab.sh('cp -a prod outdated');
    for (const id of [1, 2, 3]) writeFileSync(lab.path(`prod/member-${id}/member.env`), variables);
    expect(await lab.killAtEachStep(apply, step, () => lab.sh('env-cli set shop/prod COLOR=red'))).toHaveLength(3);
    for (const machine of lab.machines) {
      expect(await machine.sh('cat /proc/$(systemctl show --value -p MainPID env-cli-server)/environ')).toContain('=planted');
      expect(await machine.sh('cd /etc/env-cli; stat -c %a member.env ca.pem')).toBe('600\n644\n');
      expect((await machine.log()).match(/^Started /gm)).toHaveLength(2);
      expect(await machine.sh('journalctl -o cat')).not.toContain('planted');
    }
    expect(await failureOf(apply.replace('prod', 'outdated'))).toContain('another copy of the folder');
  });

  test('a second job is refused, and the next job waits for the last operation of an ended one', async () => {
    const first = await Machine.connect(lab.machine(2).host, 'root', lab.env);
    expect(await failureOf(apply)).toContain('another job works');
    // The operation ends only when another process waits for the lock.
    const script = 'until pgrep -f "^flock .* 9$"; do sleep 0.1; done; touch /run/ended';
    const operation = first.run(script).catch(() => null);
    await lab.machine(2).sh('until pgrep -f "^sh -c until.*[e]nded$"; do sleep 0.1; done');
    await Promise.all([first.close(), operation]);
    const second = await Machine.connect(lab.machine(2).host, 'root', lab.env);
    const { code } = await second.run('test -e /run/ended');
    await second.close();
    expect(code).toBe(0);
  });

  test('an edit on a machine needs --overwrite, which keeps a copy and all unknown files', async () => {
    await lab.machine(2).sh("cd /etc/env-cli; echo '# by hand' >>member.toml; echo mine >other.pem");
    expect(await failureOf(apply)).toContain('/etc/env-cli/member.toml was edited');
    await lab.sh(`${apply} --overwrite`);
    const found = await lab.machine(2).sh("grep -rl 'by hand' /etc/env-cli*; cat /etc/env-cli/other.pem");
    expect(found).toMatch(/^\/etc\/env-cli.overwritten\/\S+\/member.toml\nmine\n$/);
  });

  test('a bad change stops at the first member with its journal, and its reversal repairs that member', async () => {
    const before = await processes();
    const changed = async (): Promise<string[]> => (await processes()).filter((each, at) => each !== before[at]);
    await lab.sh("sed -i 's/:7391/:22/' prod/member-*/member.toml");
    expect(await failureOf(apply)).toMatch(/journal.*:22\b/s);
    expect(await failureOf(apply)).toMatch(/journal.*:22\b/s);
    await lab.sh(`sed -i 's/:22"/:7391"/' prod/member-*/member.toml; ${apply}`);
    expect(await changed()).toHaveLength(1);
  });

  test('a cluster with a member that hangs cannot spare another one', async () => {
    const before = await states();
    await lab.machine(3).sh('systemctl kill -s STOP env-cli-server');
    const failure = await failureOf(`echo '# edit' >>prod/member-1/member.toml; ${apply.replace('90s', '3s')}`);
    await lab.machine(3).sh('systemctl kill -s CONT env-cli-server');
    expect([failure, await states()]).toEqual([expect.stringContaining('cannot spare a member'), before]);
  });

  test('a stopped cluster starts again, also if a machine has lost power between two sets of files', async () => {
    await onAll('systemctl stop env-cli-server');
    await lab.machine(2).sh('cp -a /etc/env-cli /etc/env-cli.ready; mv /etc/env-cli /etc/env-cli.replaced');
    await lab.sh(apply);
    expect(await lab.sh('env-cli get shop/prod')).toContain('red');
  });

  test('a lost machine is refused, and an empty one needs a replacement even with an unused permit', async () => {
    await lab.machine(3).destroy();
    expect(await failureOf(apply)).toContain(`cannot reach ${lab.machine(3).host}`);
    await lab.machine(3).powerOn();
    expect(await failureOf(`cp unused/member-3/new-cluster prod/member-3/; ${apply}`)).toMatch(/cluster replace \S+prod 3 /);
    expect(await lab.machine(3).sh('ls /opt')).toBe('');
  });

  test('a single member from install-all restarts only with --yes', async () => {
    const single = apply.replace('prod', 'single');
    await lab.sh('env-cli cluster init single --machines 10.0.0.3 --admin alice && single/install-all');
    expect(await failureOf(`echo '# edit' >>single/member-1/member.toml; ${single}`)).toContain('add --yes');
    await lab.sh(`${single} --yes`);
    expect(await lab.machine(3).sh('tail -1 /etc/env-cli/member.toml')).toBe('# edit\n');
  });
});
