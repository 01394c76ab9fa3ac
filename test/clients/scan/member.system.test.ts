import { expect, test } from '@jest/globals';

import { useRotators } from '../rotation/rotators.ts';

const { admin, client, addService, started, revision } = await useRotators();

const set = (name: string, value: string) =>
  client.environments.set(name, { KEY: { value, secret: true } }, { createIfAbsent: true });

test('the audit log shows the reveal of a scan, and no rotation waits for it', async () => {
  const rotation = await started('rotated');
  const { password } = await rotation.read(client);
  const scanner = (await addService('scanner', 'consumer rotated/')).with({ stdin: password, hides: password });
  expect(await scanner.output('scan rotated/db', { exitCode: 7 })).toContain('rotated/db:DB_PASSWORD (in use)');
  await admin.waitFor('audit search --verb reveal --environment rotated/db', 'service:default/scanner');
  expect(await admin.output(`audit search --verb reveal --environment ${rotation.state}`)).not.toContain('scanner');
  await scanner.run('scan rotated/', { exitCode: 7 });
  expect((await admin.attempt('instances rotated/db')).output).not.toContain('scanner');

  await rotation.due();
  await rotation.read(client);
  await rotation.step();
  expect(rotation.enabled).toBe('b');
  expect(await scanner.output('scan rotated/db', { exitCode: 7 })).toContain('rotated/db:DB_PASSWORD (earlier value)');
});

test('a scan is not clean if the caller may read an environment but not reveal it, or may see none', async () => {
  await Promise.all([
    set('rights/dev', 'otter-dev'),
    set('rights/prod', 'otter-prod'),
    set('rights/old', 'otter-old'),
    set('other', 'otter-other'),
  ]);
  await client.environments.delete('rights/old');
  const viewer = (await addService('viewer', 'viewer rights/', 'consumer rights/dev')).with({
    stdin: 'otter-prod',
    hides: 'otter',
  });
  await viewer.run('scan rights/dev');
  await viewer.run('scan rights/prod', { exitCode: 1 });
  expect(await viewer.output('scan rights/', { exitCode: 1 })).toContain(
    'may not reveal the secrets of rights/old, rights/prod.',
  );
  expect(await viewer.output('scan rights/', { stdin: 'otter-dev', exitCode: 7 })).toContain(
    '1 finding, and the scan is incomplete',
  );
  expect((await viewer.attempt('scan other')).exitCode).not.toBe(0);
  expect((await viewer.attempt('scan rights/dev,other')).exitCode).not.toBe(0);
  await (await addService('narrow', 'consumer rights/dev')).run('scan rights/', { stdin: 'otter-dev', exitCode: 7 });
});

test('the proposed command has the namespace of the scan', async () => {
  await admin.run('set shop --create --secret KEY=otter-spaced -n team');
  const [, proposed] = /run '(.*)'/.exec(await admin.output('scan shop -n team', { stdin: 'otter-spaced', exitCode: 7 }))!;
  expect(await admin.output(proposed!)).toMatch(/shop +KEY/);
});

test('redacted and compacted values are notes, and all that remains is found', async () => {
  for (const value of ['otter-redacted', 'otter-compacted', 'otter-kept']) {
    await set('ended', value);
    if (value === 'otter-compacted') await admin.run('redact ended KEY --yes');
  }
  expect(await admin.output('scan ended', { stdin: 'otter-redacted' })).toContain('Note: the redacted values of ended:KEY');
  await admin.run(`cluster compact ${await revision()} --yes`);
  expect(await admin.output('scan ended', { stdin: 'otter-compacted' })).toContain('Note: the history of ended is compacted');
  expect(await admin.output('scan ended', { stdin: 'otter-kept', exitCode: 7 })).toContain('(in use)');
  await set('ended', 'otter-newest');
  expect(await admin.output('scan ended', { stdin: 'otter-kept', exitCode: 7 })).toContain('(earlier value)');
});
