import { encodeState } from '@env-cli/rotation';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);
let lab: Lab;

/** The last command in a message that begins with these words, in quotes or at the end of a line. */
function proposed(message: string, words: string): string {
  const command = message.match(new RegExp(`(?<=['] ?|: )env-cli ${words}[^'\n]*`, 'g'))?.at(-1);
  if (command === undefined) throw new Error(`no command '${words}' in: ${message}`);
  return /^cluster (restore|renew|replace|apply)/.test(words) ? `${command} --settle 0s --wait 2m` : command;
}

async function messageOf(line: string, outcome: 'succeeds' | 'fails'): Promise<string> {
  const { exitCode, stdout, stderr } = await lab.run(line);
  if ((exitCode === 0) !== (outcome === 'succeeds')) throw new Error(`${line} (exit code ${exitCode}): ${stdout}${stderr}`);
  return stdout + stderr;
}

const folderState = () => lab.sh('find prod -type f ! -path "*/package/*" | sort | xargs sha256sum');
const processOn = (machine: number) => lab.machine(machine).sh('systemctl show -p MainPID env-cli-server');

async function expectHealthy(value: string): Promise<void> {
  expect(await lab.sh('env-cli get shop PIN --reveal --timeout 1m')).toBe(`${value}\n`);
  expect((await lab.sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
  expect((await lab.sh('env-cli member list -o json')).match(/"connected": true/g)).toHaveLength(3);
}

/** Returns when this member has the value. */
async function write(value: string, machine: number): Promise<void> {
  await lab.sh(`env-cli set shop --create --secret PIN=${value} --timeout 1m && env-cli get shop -e 10.0.0.${machine}:7371`);
}

// The tests continue with the state of the previous ones. After a loss, they run only commands that a message has proposed.
describeWhere('the way out of a lost majority and a lost folder', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(5);
    const state = encodeState({
      environment: 'shop',
      phase: 'idle',
      generation: 1,
      user: 'a',
      mode: 'scheduled',
      isRepair: false,
      digest: '',
      sinceMs: Date.now(),
      received: [],
      everyMs: 86_400_000,
      drainMs: 1000,
      stop: null,
    });
    await lab.sh(`set -e
      env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice
      env-cli cluster apply prod --settle 0s --ssh-user operator
      env-cli create rotations/shop --label rotation/state=true --timeout 1m
      env-cli set rotations/shop --no-secret 'STATE=${state}'`);
  });
  afterAll(() => lab.close());

  test('apply enables a disabled unit without a restart, as the ssh user of the last job', async () => {
    await lab
      .machine(2)
      .sh('systemctl disable env-cli-server; echo "PermitRootLogin no" >>/etc/ssh/sshd_config; systemctl restart sshd');
    const before = await processOn(2);
    expect(await lab.sh('env-cli cluster apply prod')).toContain(lab.local('member 2 on 10.0.0.2: enable the unit'));
    expect([await lab.machine(2).sh('systemctl is-enabled env-cli-server'), await processOn(2)]).toEqual(['enabled\n', before]);
    const refusal = await messageOf('env-cli cluster apply prod --ssh-user root', 'fails');
    expect([refusal, refusal]).toEqual([
      expect.stringContaining('refuses the login of root'),
      expect.not.stringContaining('replace'),
    ]);
  });

  test('a job names the port that it needs besides ssh', async () => {
    const rule = `table ip site {\nchain input { type filter hook input priority 0; ip saddr ${lab.ownHost} tcp dport 7371 drop; }\n}`;
    for (const machine of [1, 2, 3]) await lab.machine(machine).sh(`nft '${rule}'`);
    const refusal = await messageOf('env-cli cluster renew prod', 'fails');
    for (const machine of [1, 2, 3]) await lab.machine(machine).sh('nft delete table ip site');
    expect(refusal).toMatch(/cannot connect to \S+:7371.*besides ssh/);
  });

  test('a job warns once about keys that other users can read', async () => {
    const warning = await messageOf('chmod -R go+r prod && env-cli cluster renew prod --dry-run', 'succeeds');
    const commands = warning.match(/chmod -R go= .*/g)!;
    expect([commands.length, await messageOf(`${commands[0]} && env-cli cluster renew prod --dry-run`, 'succeeds')]).toEqual([
      1,
      expect.not.stringContaining('Warning'),
    ]);
  });

  test('a restore is refused while the cluster has a leader, even if ssh reaches only a minority', async () => {
    for (const machine of [1, 2]) await lab.machine(machine).sh('systemctl stop sshd');
    const before = await processOn(3);
    expect(await messageOf('env-cli cluster restore prod --machines 10.0.0.4,10.0.0.5,10.0.0.3 --yes', 'fails')).toContain(
      'has a leader',
    );
    expect(await messageOf('env-cli cluster apply prod', 'fails')).not.toContain('cluster restore');
    expect(await processOn(3)).toBe(before);
  });

  test('a restore with an old copy of the folder stops no member of a healthy cluster that refuses its administrator', async () => {
    await lab.sh(`set -e
      cp -a prod copy && env-cli backup copy.backup && env-cli certs user nobody --directory copy/certs
      sed -i 's/10.0.0.1/10.0.0.4/g; s/10.0.0.2/10.0.0.5/g' copy/machines copy/member-*/member.toml`);
    const before = await processOn(3);
    const refusal = await messageOf('env-cli cluster restore copy --from copy.backup --admin nobody --yes', 'fails');
    expect([refusal, await processOn(3)]).toEqual([expect.stringMatching(/has a leader.*env-cli backup drill/), before]);
  });

  test('after a lost majority, the messages lead to a cluster with the data of the survivor', async () => {
    await write('newest', 3);
    await Promise.all([lab.machine(1).destroy(), lab.machine(2).destroy()]);
    const before = [await folderState(), await processOn(3)];
    const plan = /env-cli cluster restore FOLDER .*--dry-run/.exec(await messageOf('env-cli doctor', 'fails'))![0];
    expect(await lab.sh(plan.replace('FOLDER', 'prod').replace('HOSTS', '10.0.0.4,10.0.0.5,10.0.0.3'))).toContain(
      lab.local('the newest of: the data on 10.0.0.3'),
    );
    const ofApply = await messageOf('env-cli cluster apply prod', 'fails');
    expect([proposed(ofApply, 'cluster restore'), ofApply]).toEqual([
      expect.stringContaining(lab.local('--machines HOST1,HOST2,10.0.0.3')),
      expect.not.stringContaining('cluster replace'),
    ]);
    const ofReplace = await messageOf('env-cli cluster replace prod 2 10.0.0.5', 'fails');
    const question = await messageOf(proposed(ofReplace, 'cluster restore').replace('HOST1', '10.0.0.4'), 'fails');
    expect(question).toMatch(/Not checked: \S+\.1 .*Not checked: \S+\.2 .*two clusters could serve at once/s);
    expect([await folderState(), await processOn(3)]).toEqual(before);
    expect(await lab.machine(5).sh('ls /etc /opt')).not.toContain('env-cli');

    const restore = proposed(question, 'cluster restore');
    await lab.sh('cp -a prod keyless; key=$(head -c 32 /dev/urandom | base64); echo $key | tee keyless/member-*/master.key');
    expect(await messageOf(restore.replace(/\S+\/prod /, 'keyless '), 'fails')).toMatch(/==> Reading.*which the folder lacks/s);
    expect(await lab.machine(3).sh('systemctl is-active env-cli-server; systemctl is-enabled env-cli-server')).toBe(
      'active\nenabled\n',
    );
    const identity = await lab.machine(3).sh('sha256sum </var/lib/env-cli/identity');
    for (const step of ['Stopping', 'Reading', 'Writing', 'Moving', 'Preparing', 'Starting member 2'])
      expect(await lab.runUntil(restore, (line) => line.includes(`==> ${step}`))).toMatchObject({ isKilled: true });
    expect(await messageOf(restore, 'succeeds')).toMatch(
      /cannot know which.*have access in the restored data:\n.*admin.*token delete ID.*Tokens that were created after.*rotate -f FILE.*shop \(state rotations\/shop\)/s,
    );
    await expectHealthy('newest');
    expect(await lab.machine(3).sh('cat /var/lib/private/env-cli.before-*/identity | sha256sum')).toBe(identity);
    expect(await folderState()).not.toMatch(/recovered|unfinished/);
  });

  test('a fetch from one machine writes the files of all members, and takes the certificate of the context', async () => {
    await lab.sh('env-cli cluster fetch fetched --machines 10.0.0.5 --dry-run && test ! -e fetched');
    await lab.sh('env-cli cluster fetch fetched --machines 10.0.0.5 --ssh-user operator');
    expect((await lab.run('diff -rq -x sent-states -x install-all prod fetched')).stdout).toBe(
      'Only in prod/certs: ca-key.pem\n',
    );
    expect(await messageOf('env-cli cluster renew fetched', 'fails')).toContain('--new-ca');
  });

  test('after the loss of the folder, the contexts and a machine, the messages lead to a complete cluster', async () => {
    await lab.sh('mv prod outdated; rm -r config');
    await lab.machine(4).destroy();
    await lab.machine(1).powerOn();
    const fetch = proposed(await messageOf('env-cli cluster apply prod', 'fails'), 'cluster fetch');
    const fetched = await messageOf(fetch.replace('HOSTS', '10.0.0.3'), 'succeeds');
    const question = await messageOf(proposed(fetched, 'cluster renew'), 'fails');
    const renew = proposed(question, 'cluster renew');
    expect(await lab.runUntil(renew, (line) => line.includes('==> Starting member 3'))).toMatchObject({ isKilled: true });
    const renewed = await messageOf(renew, 'succeeds');
    await lab.sh(`${proposed(renewed, 'context set')} && env-cli certs user bob --directory prod/certs`);
    await lab.sh(proposed(await messageOf(proposed(renewed, 'cluster renew'), 'fails'), 'cluster renew'));
    await lab.sh(proposed(fetched, 'cluster replace').replace('HOST', '10.0.0.1'));
    await expectHealthy('newest');
    expect(
      await messageOf('env-cli get shop --cert outdated/certs/user-alice.pem --key outdated/certs/user-alice-key.pem', 'fails'),
    ).toMatch(/certificate/);
  });

  test('a fetch updates an outdated copy, and keeps the key of its retired CA aside', async () => {
    await lab.sh('cp -a outdated updated');
    await lab.sh('env-cli cluster fetch updated');
    expect(
      (await lab.run('for member in $(cut -d" " -f1 prod/machines); do diff -rq prod/$member updated/$member 2>&1; done')).stdout,
    ).toBe('');
    expect(await lab.sh('sort updated/machines')).toBe(await lab.sh('sort prod/machines'));
    await lab.sh('cmp updated/before-fetch/*/certs/ca-key.pem outdated/certs/ca-key.pem && test ! -e updated/certs/ca-key.pem');
    expect((await lab.sh('env-cli cluster apply updated --dry-run')).match(/: no change/g)).toHaveLength(3);
  });

  test('a restore with an outdated copy does not bring back a retired CA unasked', async () => {
    await lab.machine(5).sh('systemctl stop env-cli-server');
    await write('last', 3);
    await lab.machine(1).destroy();
    expect(await messageOf('env-cli cluster replace prod 4 10.0.0.2', 'fails')).toMatch(/\.5 systemctl enable --now/);
    await lab.machine(3).sh('systemctl stop env-cli-server');
    await Promise.all([lab.machine(2).powerOn(), lab.machine(4).powerOn()]);
    const restore = 'env-cli cluster restore outdated --machines 10.0.0.4,10.0.0.2,10.0.0.3';
    expect(await messageOf(`${restore} --yes`, 'fails')).toMatch(/is outdated.*cluster fetch/);
    expect(await lab.sh(`${restore} --overwrite --dry-run`)).toContain('the context prod does not trust this CA');
  });

  test('a restore refuses to omit an unreadable survivor', async () => {
    const before = await folderState();
    await lab.machine(3).sh('mv /var/lib/env-cli/log /root/log');
    const refusal = await messageOf('env-cli cluster restore prod --machines 10.0.0.4,10.0.0.5,10.0.0.3 --yes', 'fails');
    await lab.machine(3).sh('rm -rf /var/lib/env-cli/log; mv /root/log /var/lib/env-cli/');
    expect(refusal).toMatch(/cannot read the data on \S+\.3: .*--from \S+recovered.backup/s);
    expect(await lab.machine(5).sh('systemctl is-active env-cli-server; systemctl is-enabled env-cli-server')).toMatch(
      /^(inactive|failed)\nenabled/,
    );
    expect((await folderState()).replace(/.*recovered.backup\n/, '')).toBe(before);
  });

  test('a fetch from stopped members keeps a lost member that has joined after them', async () => {
    await lab.sh('env-cli cluster fetch updated');
    expect(await lab.sh('sort updated/machines')).toBe(await lab.sh('sort prod/machines'));
  });

  test('without the key of the CA, a restore takes the newer of two stopped survivors', async () => {
    const { stderr } = await lab.run('env-cli cluster restore updated --machines 10.0.0.5,10.0.0.3,10.0.0.4');
    const restored = await messageOf(proposed(stderr, 'cluster restore'), 'succeeds');
    expect(restored).toContain(lab.local('restored from the data on 10.0.0.3'));
    await lab.sh('mv prod lost; mv updated prod');
    await expectHealthy('last');
  });
});
