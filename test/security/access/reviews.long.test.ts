import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { secret, singleSpaced, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, folder, submit, valueOf } = await usePaymentsTeam();

const protect = (name: string): Promise<string> => root.output(`protect ${name} --approvers lea,leo --authors dev --exempt root`);

test('a move keeps its protection, and its review has one line with what ends', async () => {
  await protect('payments/prod');
  await root.run('access grant robot consumer payments/prod');
  const { exitCode, stderr } = await dev.attempt('move payments/prod payments/live');
  expect(exitCode).toBe(1);
  await root.run(/`(env-cli protect .*)`/.exec(stderr)![1]!);
  const number = await submit('move payments/prod payments/live --request');
  expect(singleSpaced(await dev.output(`request show ${number}`)).replace(/^[^]*?Change:/, '')).toBe(
    [
      ' payments/prod: move to payments/live',
      'Reason: moved from payments/prod',
      '',
      'payments/prod moves to payments/live. All values are equal.',
      '',
      'These match payments/prod, but not payments/live: the protection of payments/prod, the grant of consumer to robot for payments/prod.',
      'These match payments/live, but not payments/prod: the protection of payments/live.',
      '',
    ].join('\n'),
  );
  await lea.run(`request approve ${number} --yes`);
  expect((await dev.attempt('set payments/live POOL_SIZE=0')).stderr).toContain('is protected');
});

test('an outdated request shows its values, and an applied one its difference', async () => {
  await root.run('create payments/web POOL=1 OLD=1');
  await root.run('set payments/web KEY=first --secret');
  await protect('payments/web');
  const [outdated, applied] = [
    await submit(`set payments/web POOL=2 KEY=${secret} --request`),
    await submit('set payments/web POOL=3 --request'),
  ];
  await lea.run(`request approve ${applied} --yes`);
  expect(await dev.output(`request show ${applied}`)).toContain('\npayments/web was updated\n~ POOL: 1 → 3\n');
  const masked = await dev.output(`request show ${outdated}`);
  expect(masked).toMatch(
    /payments\/web was to be updated\n\+ KEY=\(secret\)\n.*\n\+ POOL=2\nTo see the values of secrets, add --reveal/,
  );
  expect(await dev.output(`request show ${outdated} --reveal`)).toContain(`+ KEY=${secret}\n`);
});

test('a request for the present temporary value makes it permanent, and its review says so', async () => {
  await root.run('create payments/api LEVEL=info');
  await protect('payments/api');
  await root.run('set payments/api LEVEL=debug --for 2h');
  const number = await submit('set payments/api LEVEL=debug --request');
  expect(await lea.output(`request approve ${number} --yes`)).toMatch(
    /temporary in payments\/api, and would no longer return at .*: LEVEL\./,
  );
  expect([await valueOf('payments/api', 'LEVEL'), await dev.output('request list payments/api')]).toEqual([
    'debug',
    expect.not.stringContaining('LEVEL'),
  ]);
});

test('a request that keeps a value temporary proposes a command that works under the protection', async () => {
  await root.run('set payments/api LEVEL=trace --for 2h');
  const submitted = await dev.output(`import ${writeIn(folder, 'same.env', 'LEVEL=trace\n')} payments/api --request`);
  expect(submitted).toContain('No request was submitted');
  const number = await submit(/Still temporary: .* run '(env-cli mark .*)'/.exec(submitted)![1]!);
  expect(await lea.output(`request approve ${number} --yes`)).toContain('would no longer return');
});

test('a copy that is submitted with a reason still names its origin', async () => {
  await protect('payments/copy');
  const number = await submit('copy payments/dev payments/copy --request --reason why');
  expect(singleSpaced(await lea.output(`request show ${number}`))).toMatch(/Reason: copy of payments\/dev at revision \d+: why/);
});
