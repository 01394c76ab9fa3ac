import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { secret, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, leo, robot, folder } = await usePaymentsTeam();

function manifest(kind: string, spec: object): { readonly stdin: string } {
  return {
    stdin: JSON.stringify({
      apiVersion: 'env-cli.io/v1',
      kind,
      metadata: { name: 'web', ...(kind === 'Environment' && { namespace: 'payments' }) },
      spec,
    }),
  };
}

test('mark --secret names the frozen dependents in which viewers can still read the value', async () => {
  await root.runAll(
    'create payments/base A=1 B=2 UNUSED=3',
    'link grant payments/base /',
    'create payments/cold --template URL=db://${payments/base:A} --template OTHER=${payments/base:B}',
    'create hidden/cold --template URL=db://${payments/base:A}',
  );
  expect(await lea.output('mark payments/base B --secret')).not.toContain('can still read');
  await root.run('link revoke payments/base /');
  expect(await lea.output('mark payments/base B UNUSED --secret')).not.toContain('can still read');
  expect(await lea.output('mark payments/base A --secret')).toContain('viewers can still read URL in payments/cold.');
  expect(await dev.output('mark payments/base A --secret')).toContain('Some dependents of payments/base were not checked.');
});

test('link revoke names a wider link grant that still applies, and the secrets that dependents keep', async () => {
  await root.runAll(
    'create payments/db HOST=db --generate PASSWORD',
    'link grant payments/db shop/ --only HOST',
    'link grant payments/db shop/web',
    'link grant payments/db shop/api --only PASSWORD',
  );
  expect(await dev.output('link revoke payments/db shop/web')).toMatch(
    /can still use payments\/db .* shop\/ \(HOST\).*replace PASSWORD\./s,
  );
  expect(await dev.output('link revoke payments/db shop/api')).not.toContain('can still use');
  expect(await dev.output('link revoke payments/db shop/')).toMatch(/^The link grant .* was removed .*\n$/);
});

test('link revoke and its dry run name a narrower link grant, through which a replaced secret would still arrive', async () => {
  await root.runAll(
    'create payments/queue --generate PASSWORD',
    'link grant payments/queue shop/',
    'link grant payments/queue shop/web',
  );
  for (const flag of [' --dry-run', ''])
    expect(await dev.output(`link revoke payments/queue shop/${flag}`)).toContain('shop/web can still use payments/queue');
});

test('edit and apply mark a new value that looks like a secret, unless the file declares its mark', async () => {
  const env = { EDITOR: `cp ${writeIn(folder, 'edited.env', `PORT=1\nDB_PASSWORD=${secret}\n`)}` };
  const apply = (value: string): Promise<string> => {
    const variables = [
      { name: 'DB_PASSWORD', value },
      { name: 'MARKED_PASSWORD', value, secret: true },
      { name: 'PUBLIC_PASSWORD', value, secret: false },
    ];
    return lea.output('apply -f -', manifest('Environment', { variables }));
  };
  for (const text of [await lea.output('edit payments/edited --create', { env }), await apply(secret)]) {
    expect(text).toMatch(/^Marked as a secret in payments\/\w+: DB_PASSWORD\./m);
    expect(text).not.toContain(secret);
  }
  expect(await apply(secret)).toBe('The cluster already matches the files.\n');
  await lea.run('mark payments/web DB_PASSWORD --no-secret');
  expect(await apply(`${secret}2`)).toMatch(/^DB_PASSWORD looks like a secret[^]*Add 'secret: true' in the manifest/m);
});

test('apply --wait mirrored says that it has not waited for a mirror that it creates', async () => {
  const mirror = manifest('Mirror', {
    scope: 'payments/dev',
    target: { provider: 'file', directory: join(folder, 'web'), format: 'dotenv' },
  });
  expect(await root.output('apply -f - --wait mirrored', mirror)).toContain("To wait for them, run 'env-cli mirror wait web'.");
  await root.run('mirror wait web');
  expect(await root.output('apply -f - --wait mirrored', mirror)).not.toContain('Warning');
});

test('rename and move name the running programs that lose the old name, but not those that have read once', async () => {
  await root.runAll('create payments/served A=1', 'export payments/served --reveal');
  expect(await lea.output('rename payments/served A B')).not.toContain('Warning');
  const stop = new AbortController();
  const agent = robot.attempt('agent payments/served --listen 127.0.0.1:0 --no-password', { interrupted: stop.signal });
  try {
    await root.waitFor('instances payments/served', /robot.* yes/);
    for (const command of ['rename payments/served B C', 'move payments/served payments/moved'])
      for (const flag of [' --dry-run', ''])
        expect(await lea.output(command + flag)).toMatch(/running programs lose \S+ with this change: robot at 127.0.0.1\. /);
  } finally {
    stop.abort();
  }
  expect((await agent).stderr).toContain('the environment was deleted');
});

test('the reads for warnings record no denial for an editor, or for a maintainer who cannot read a dependent', async () => {
  await root.runAll(
    'access grant leo editor team/',
    'access grant dev maintainer team/',
    'create team/a A=1 B=2',
    'create team/base A=1 B=2 C=3',
    'link grant team/base other/',
    'create other/app --parents team/base',
    `mirror create plain --scope / --file ${join(folder, 'plain')} --variables plain`,
  );
  await leo.runAll(
    'unset team/a B',
    'rename team/a A C',
    'move team/a team/b',
    'promote team/base team/b',
    'mark team/base A --secret',
  );
  await dev.runAll(
    'unset team/base B',
    'link revoke team/base other/',
    'mark team/base C --secret',
    'access revoke leo editor team/',
  );
  expect(JSON.parse(await root.output('access denials -o json'))).toMatchObject({ denials: [] });
});

test('access apply --prune names a mirror that stops because its owner loses a right', async () => {
  const rules = writeIn(folder, 'rules.yaml', (await root.attempt('access export')).stdout);
  await root.run('access grant leo admin');
  await leo.run(`mirror create owned --file ${join(folder, 'owned')} --scope payments/dev`);
  expect(await root.output(`access apply ${rules} --prune`)).toContain('Mirror default/owned delivers nothing');
});

test('access revoke warns that a certificate keeps all rights while access control is not on', async () => {
  const revoke = async (subject: string): Promise<string> => {
    await root.run(`access grant ${subject} viewer /`);
    return await root.output(`access revoke ${subject}`);
  };
  expect(await revoke('zoe')).not.toContain('not on');
  await root.run('access off');
  expect(await revoke('zoe')).toContain('Access control is not on, so zoe can still do everything.');
  expect(await revoke('service:default/ci')).not.toContain('not on');
  await root.run('access on --force');
});

test('a healthy cluster without regions gives no note about a failed check', async () => {
  await root.runAll('create checked/a A=1', 'access grant leo viewer checked/');
  for (const command of [
    'mark checked/a A --secret',
    'rename checked/a A B',
    'set checked/a B=2',
    'redact checked/a B --dry-run',
    'access revoke leo viewer checked/',
    'cluster compact 1 --dry-run',
    `backup ${join(folder, 'checked.backup')}`,
  ])
    expect(await root.output(command)).not.toContain('Could not check');
});
