import { join } from 'node:path';

import type { ChangeRequest } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { isFullRun } from '../../support/full-run.ts';
import { blocksOf, comparable } from '../../support/page-blocks.ts';
import { secret, singleSpaced, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, leo, robot, folder, processes, submit, valueOf } = await usePaymentsTeam({ members: isFullRun ? 3 : 1 });

test('the commands of docs/environments/approvals.md work in their order, and print what the page shows', async () => {
  const blocks = blocksOf('docs/environments/approvals.md').filter((block) => block.output !== '');
  const terminal = { stdin: 'y\n', stdinIsTerminal: true, stderrIsTerminal: true, env: { NO_COLOR: '1' } };
  const outputs: string[] = [];
  for (const [at, user] of [root, dev, lea, dev, dev].entries())
    for (const command of blocks[at]!.input.trim().split('\n')) outputs.push(singleSpaced(await user.output(command, terminal)));
  expect(blocks).toHaveLength(5);
  // Only a real terminal echoes the reply.
  const shown = blocks.map((block) => block.output.replace('[y/N] y', '[y/N]'));
  expect(comparable(outputs.join(''))).toBe(comparable(shown.join('')));
  expect(outputs).toEqual([
    'A change of payments/prod now needs a request with 1 approval.\n',
    "request 1\nRequest 1 needs 1 approval from lea, leo. An approver can run 'env-cli request approve 1'.\n",
    expect.stringMatching(/1 waiting dev .* payments\/prod: set POOL_SIZE more load/),
    expect.stringMatching(
      /Reason: more load\n[^]*POOL_SIZE.*10.*40[^]*Approve request 1\? \[y\/N\] Request 1 was applied at revision \d+/,
    ),
    expect.stringMatching(/^request 2\nRequest 2 needs 1 approval from lea, leo, and then runs at /),
    expect.stringContaining('The earlier definitions return at about'),
  ]);
  expect(singleSpaced(await dev.output('history payments/prod'))).toMatch(/dev .*request 1, approved by lea: more load/);
  expect(singleSpaced(await dev.output('get payments/dev'))).toMatch(/LOG_LEVEL debug \d+ ends \d{4}-/);
  expect(singleSpaced(await dev.output('request list'))).toMatch(/2 waiting dev[^]*LOG_LEVEL payments\/dev dev/);
  const audited = singleSpaced(await root.output('audit search --verb request --environment payments/prod'));
  expect(audited).toMatch(/dev .*submit request 1[^]*lea .*approve request 1/);
  expect(await root.output('audit search --verb grant')).toContain('protect approvals=1 approvers=lea,leo authors=dev');
});

describe('a refused write prints the command that submits it', () => {
  test.each([
    ['set payments/prod POOL_SIZE=41 --wait mirrored', 'set payments/prod POOL_SIZE=41 --request'],
    [`set payments/prod POOL_SIZE=41 TOKEN=${secret}`, 'set payments/prod POOL_SIZE=41 TOKEN=@FILE --request'],
    [`set payments/prod --secret NEW=${secret}`, 'set payments/prod --secret NEW=@FILE --request'],
    [`set payments/prod --template=TOKEN=${secret}`, 'set payments/prod --template=TOKEN=@FILE --request'],
    [`set payments/prod TOKEN=${secret} --literal`, 'add --request'],
    ["unset payments/prod OLD --reason 'a b'", 'unset payments/prod OLD --reason "a b" --request'],
    ['edit payments/prod', 'edit payments/prod --request'],
    ['apply -f -', 'apply -f - --request'],
  ])('%s', async (command, advice) => {
    const manifest = {
      apiVersion: 'env-cli.io/v1',
      kind: 'Environment',
      metadata: { name: 'it' },
      spec: { name: 'payments/prod', variables: [{ name: 'A', value: '1' }] },
    };
    const { exitCode, stderr } = await dev.attempt(command, { stdin: JSON.stringify(manifest), env: { EDITOR: 'false' } });
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(advice)]);
    expect(stderr).toContain('payments/prod is protected');
    expect(stderr).not.toContain(secret);
  });
});

const revision = async (): Promise<number> =>
  (JSON.parse(await root.output('get payments/dev -o json')) as { header: { revision: number } }).header.revision;

test('each verb that writes submits a request, changes nothing before its approval, and then makes its change', async () => {
  await root.run('protect payments/live/ --approvers lea --authors dev');
  const editor = writeIn(folder, 'editor', '#!/bin/sh\necho EDITED=1 >> "$1"\n', 0o700);
  const manifest = {
    apiVersion: 'env-cli.io/v1',
    kind: 'Environment',
    metadata: { name: 'it' },
    spec: { name: 'payments/live/c', variables: [{ name: 'A', value: '1' }] },
  };
  writeIn(folder, 'many/a.env', 'FOLDER=1\n');
  const created = (await revision()) + 1;
  for (const command of [
    'create payments/live/a A=1 B=2',
    'set payments/live/a --generate KEY',
    'mark payments/live/a A --comment why',
    'unset payments/live/a B',
    'edit payments/live/a',
    `import ${writeIn(folder, 'one.env', 'IMPORTED=1\n')} payments/live/a`,
    `import ${join(folder, 'many')} payments/live/`,
    'copy payments/live/a payments/live/b',
    `rollback payments/live/a ${created}`,
    'promote payments/live/a payments/live/b B',
    'link grant payments/live/a payments/',
    'link parents payments/live/b payments/live/a',
    'link detach payments/live/b',
    'link revoke payments/live/a payments/',
    `apply -f ${writeIn(folder, 'c.json', JSON.stringify(manifest))} -o table`,
    'delete payments/live/b',
  ]) {
    const before = await revision();
    const { stdout, stderr } = await dev.attempt(`${command} --request`, { env: { EDITOR: editor } });
    const [, number] = /^request (\d+)$/m.exec(stdout) ?? [];
    expect({ command, stderr, number, revision: await revision() }).toMatchObject({
      command,
      number: expect.any(String),
      revision: before,
    });
    expect(await lea.output(`request approve ${number} --yes`)).toContain(`was applied at revision ${before + 1}.`);
  }
});

test('an own, an outdated and a closed request cannot be approved, and `request wait` ends with their result', async () => {
  const own = await submit(`set payments/prod TOKEN=${secret} --request`);
  expect(await dev.attempt(`request approve ${own} --yes`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('you are the author'),
  });
  expect(await lea.attempt(`request approve ${own}`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('add --yes'),
  });
  expect(await lea.output(`request show ${own}`)).not.toContain(secret);
  expect(await lea.output(`request show ${own} --reveal`)).toContain(secret);
  expect((await dev.attempt(`request wait ${own} --max-wait 200ms`)).exitCode).toBe(5);
  await root.run("set payments/prod TOKEN=lion --emergency 'a leak'");
  expect((await root.attempt('cluster alarms')).stdout).toContain('emergency-write');
  await root.run('cluster alarms --clear emergency-write');
  for (const verb of [`approve ${own} --yes`, `wait ${own}`])
    expect(await lea.attempt(`request ${verb}`)).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('TOKEN in payments/prod has changed'),
    });
  await leo.run(`request close ${own} --reason obsolete`);
  expect(await dev.attempt(`request wait 'request ${own}'`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('closed by leo: obsolete'),
  });
  expect((await lea.attempt('request show 999')).exitCode).toBe(3);
  expect(await valueOf('payments/prod', 'TOKEN')).toBe('lion');
});

test('a review shows whole values, and each property that changes together with its value', async () => {
  const long = `https://${'a'.repeat(300)}.example.com`;
  const shown = await lea.output(
    `request show ${await submit(`set payments/prod OLD=${long} NEW=${long} --type url --comment why --expires 2099-01-01 --request`)}`,
  );
  const properties = 'type none → url, comment none → why, expires never → 2099-01-01 00:00:00Z';
  expect(singleSpaced(shown)).toContain(`+ NEW=${long}\n ${properties}\n~ OLD: 1 → ${long}\n ${properties}\n`);
  expect(await lea.output(`request show ${await submit('set payments/prod --template URL=x${OLD} --request')}`)).toContain(
    'template x${OLD}',
  );
});

test('a review shows blanks and --freeze, and a submission names an open request for the same variable', async () => {
  const first = await submit("set payments/prod 'BLANK=a\u3164 ' --freeze --request");
  const review = await lea.output(`request show ${first}`);
  expect(review).toContain('+ BLANK=a\\u{3164}\\u{20}\n');
  expect(singleSpaced(review)).toContain('Freezes: each dependent');
  expect(await dev.output('set payments/prod BLANK=b --at 3:00')).toContain(
    `Request ${first} also changes BLANK of payments/prod.`,
  );
  for (const number of [first, Number(first) + 1]) await dev.run(`request close ${number}`);
});

test('a dry run names the protection and the end of a value, and advice never changes a value', async () => {
  const tried = await dev.output('set payments/prod DRY=1 --for 1h --dry-run');
  expect(tried).toContain('would return after 1h.\nNothing was written. payments/prod is protected: to submit');
  expect(await dev.output('set payments/prod DRY=1 --request --dry-run')).toContain('omit --dry-run');
  expect(await dev.attempt('set payments/prod DRY=1 --at 2020-01-01T03:00Z --dry-run')).toMatchObject({ exitCode: 2 });
  expect((await dev.attempt("set payments/prod 'DRY=a\nb'")).stderr).toMatch(/To submit a request, add --request\.\n$/);
});

test('a folder with a protected and an unprotected environment is imported neither in part nor as requests', async () => {
  for (const name of ['aside', 'prod']) writeIn(folder, `mixed/${name}.env`, 'MIXED=1\n');
  const command = `import ${join(folder, 'mixed')} payments/ --create`;
  expect((await dev.attempt(command)).stderr).toContain('0 of 2 environments were written');
  expect(await dev.attempt(`${command} --request`)).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('only payments/prod can'),
  });
  expect((await root.attempt('get payments/aside')).exitCode).toBe(3);
});

test('a copy names the temporary values that it makes permanent', async () => {
  await root.run('set payments/brief LEVEL=trace --create --for 1h');
  expect(await root.output('copy payments/brief payments/long')).toContain('without a return in payments/long: LEVEL.');
});

test('the token of an approver is an unlisted author, and only an exempt certificate writes at once', async () => {
  await root.run('protect payments/ci --approvers lea,dev --exempt robot');
  await dev.run('access grant service:default/payments/job editor payments/ci');
  const token = (await dev.attempt('token create payments/job')).stdout.trim();
  const asJob = { env: { ENV_CLI_TOKEN: token, ENV_CLI_CERT: '', ENV_CLI_KEY: '' } };
  expect((await dev.attempt('create payments/ci A=1', asJob)).stderr).toContain('is protected');
  const number = await submit('create payments/ci A=1 --request', asJob);
  expect(await dev.output(`request approve ${number} --yes`)).toContain('needs 1 more approval from lea');
  await robot.run('create payments/ci A=2');
  expect((await root.attempt('protect payments/ci --approvers lea --exempt service:default/payments/job')).stderr).toContain(
    '--exempt: is refused: dev is no administrator',
  );
});

test('a promotion skips a temporary value, and refuses it by name', async () => {
  await dev.run('set payments/dev OTHER=1');
  expect(await dev.output('promote payments/dev payments/test --create')).toContain(
    'LOG_LEVEL: a temporary value, which stays missing',
  );
  expect((await dev.attempt('promote payments/dev payments/test LOG_LEVEL')).stderr).toContain('is temporary');
});

test('a schedule and the end of a temporary value happen once, although the leader is killed before them', async () => {
  const number = await submit('set payments/test SCHEDULED=1 --at 2s');
  await dev.run('set payments/test OTHER=2 --for 2s');
  const leaderId = Number(/"leaderId": ?(\d+)/.exec(await root.output('cluster status -o json'))![1]);
  await processes.end(leaderId);
  processes.startMember(leaderId);
  await processes.ready();
  const { request } = JSON.parse((await dev.attempt(`request wait ${number} -o json`)).stdout) as {
    readonly request: ChangeRequest;
  };
  await until(async () => (await valueOf('payments/test', 'OTHER')) === '1');
  const history = await dev.output('history payments/test');
  expect([request.state, history.match(/request \d+/g), history.match(/end of a temporary value/g)?.length]).toEqual([
    'applied',
    [`request ${number}`],
    1,
  ]);
});
