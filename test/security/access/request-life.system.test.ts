import { expect, test } from '@jest/globals';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { writeIn } from '../../kit/folder.ts';
import type { User } from '../../kit/user.ts';
import { singleSpaced, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, leo, robot, folder, submit, valueOf } = await usePaymentsTeam();
await root.run('protect payments/prod --approvers lea,leo --authors dev --exempt robot');

/** Creates a token of the service `payments/ci`. */
async function createToken(creator: User) {
  const { stdout, stderr } = await creator.attempt('token create payments/ci --for 1d');
  return {
    id: /the id (\w+)/.exec(stderr)![1]!,
    options: { env: { ENV_CLI_TOKEN: stdout.trim(), ENV_CLI_CERT: '', ENV_CLI_KEY: '' } },
  };
}

test('token delete fails the schedule of the token, and lists what stays', async () => {
  await root.run('access grant service:default/payments/ci editor payments/dev');
  const [leaked, other] = [await createToken(dev), await createToken(dev)];
  const lost = await submit('set payments/dev HOOK=other --at 2h', leaked.options);
  const kept = await submit('set payments/dev KEPT=1 --at 2h', other.options);
  await dev.run('set payments/dev LOG_LEVEL=debug --for 2h', leaked.options);
  expect((await dev.attempt('set payments/dev LATE=1 --at 48h', other.options)).stderr).toContain('after the end of your token');
  expect((await dev.output(`token delete ${leaked.id}`)).split('\n')).toEqual([
    'The token was deleted.',
    expect.stringMatching(`^Request ${lost} of service:default/payments/ci \\(payments/dev: set HOOK, at .*\\) fails`),
    expect.stringMatching(`^Request ${kept} .* stays, because it has the token ${other.id}`),
    expect.stringMatching(/^The temporary value of LOG_LEVEL in payments\/dev, set by service:.* stays until/),
    '',
  ]);
  expect(await lea.attempt(`request wait ${lost}`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('the token or the certificate of its author is no longer accepted'),
  });
  expect(await lea.output(`request show ${kept}`)).toContain(`Request ${kept} runs at`);
  await dev.run(`token delete ${other.id}`);
});

test('a requested promotion of named variables depends only on those', async () => {
  await dev.run('set payments/dev POOL_SIZE=20 FRESH=1');
  const [pool, fresh] = [
    await submit("promote payments/dev payments/prod POOL_SIZE --request --reason 'more load'"),
    await submit('promote payments/dev payments/prod FRESH --request'),
  ];
  await dev.run('set payments/dev --template FLAGS=pool=${POOL_SIZE}');
  const flags = await submit('promote payments/dev payments/prod FLAGS --request');
  await robot.run('set payments/prod FRESH=0 OTHER=1');
  expect(await lea.output(`request approve ${flags} --yes`)).toContain('was applied');
  expect((await dev.attempt(`request wait ${fresh}`)).exitCode).toBe(4);
  expect(await lea.output(`request approve ${pool} --yes`)).toMatch(
    /promotion of payments\/dev at revision \d+: more load[^]*was applied/,
  );
  expect(await valueOf('payments/prod', 'POOL_SIZE')).toBe('20');
});

test('redact names each request with the earlier value, and works after the command that it proposes', async () => {
  await robot.run('set payments/prod --secret KEY=sk_old_value');
  const { revision } = (JSON.parse(await robot.output('set payments/prod MARK=1 -o json')) as { header: { revision: number } })
    .header;
  const copy = await submit('promote payments/prod payments/dev KEY --at 2h');
  await robot.run('set payments/prod KEY=sk_new_value');
  const rollback = await submit(`rollback payments/prod ${revision} KEY --request`);
  for (const [number, problem] of [
    [copy, 'would copy an earlier value of KEY to payments/dev'],
    [rollback, 'sets KEY in payments/prod'],
  ]) {
    const { exitCode, stderr } = await root.attempt('redact payments/prod KEY --yes');
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`request ${number} ${problem}`)]);
    await root.run(/env-cli request close \d+/.exec(stderr)![0]);
  }
  await root.run('redact payments/prod KEY --yes');
  expect((await dev.attempt(`rollback payments/prod ${revision} KEY --request`)).stderr).toContain('is redacted');
});

test('a schedule outlasts a role that is replaced in two steps, and access block names it', async () => {
  const number = (await robot.attempt('set payments/dev BY_ROBOT=1 --at 2h')).stdout.trim().split(' ')[1]!;
  await root.run('access revoke robot developer payments/');
  expect(await lea.output(`request show ${number}`)).toMatch(/runs at .*\. But its author has lost a right/);
  await root.run('access grant robot editor payments/');
  expect(await lea.output(`request show ${number}`)).toMatch(/runs at [^.]*\.\n/);
  expect(await root.output('access block robot')).toMatch(new RegExp(`Request ${number} of robot .* fails`));
  expect((await lea.attempt(`request wait ${number}`)).exitCode).toBe(1);
});

test('a schedule outlasts new keys of its issuer, and the commands that fail it name it', async () => {
  const issuer = await TestIssuer.start('https://127.0.0.1:1');
  const create = (flags: string): Promise<string> =>
    root.output(
      `issuer create corp --url ${issuer.url} --keys ${writeIn(folder, 'keys', JSON.stringify(issuer.keySet))} ${flags}`,
    );
  const schedule = async (): Promise<string> => {
    const env = { ENV_CLI_TOKEN: await issuer.sign({ team: 'a' }), ENV_CLI_CERT: '', ENV_CLI_KEY: '' };
    return await submit('set payments/dev BY_JOB=1 --at 2h', { env });
  };
  await create('--audience env-cli');
  await root.run('access grant corp:alice editor payments/dev');
  const first = await schedule();
  await issuer.replaceKeys('second');
  expect(await create('--audience env-cli --audience other')).not.toContain('Request');
  const second = await schedule();
  expect(await lea.output(`request show ${first}`)).toContain(`Request ${first} runs at`);
  expect(await create('--audience env-cli --require team=a')).toMatch(
    new RegExp(`Request ${first} .* fails.*\nRequest ${second} .* fails`),
  );
  for (const number of [first, second]) expect((await lea.attempt(`request wait ${number}`)).exitCode).toBe(1);
  const third = await schedule();
  expect(await root.output('issuer delete corp')).toMatch(new RegExp(`Request ${third} of corp:alice .* fails`));
  expect((await lea.attempt(`request wait ${third}`)).exitCode).toBe(1);
});

test('access remove names the approvals and the requests that end, and another approval lets the schedule run', async () => {
  await root.run('access grant leo maintainer payments/');
  const own = await submit('set payments/dev BY_TOKEN=1 --at 2h', (await createToken(leo)).options);
  const night = await submit('set payments/prod NIGHT=1 --at 5h');
  await leo.run(`request approve ${night} --yes`);
  const lines = new RegExp(`Request ${own} .* fails[^]*Request ${night} .* loses the approval of leo`);
  expect(await root.output('access remove leo --dry-run')).toMatch(lines);
  expect(await root.output('access remove leo --yes')).toMatch(lines);
  expect(singleSpaced(await dev.output('request list'))).toContain(`${night} waiting`);
  expect(await dev.output(`request show ${night}`)).toContain('The approval of leo no longer counts.');
  expect((await dev.attempt(`request wait ${own}`)).exitCode).toBe(1);
  await lea.run(`request approve ${night} --yes`);
  expect(singleSpaced(await dev.output(`request show ${night}`))).toMatch(/runs at[^]*Approved: lea/);
});
