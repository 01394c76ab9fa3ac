import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

let folder: string;
beforeEach(async () => {
  folder = useFolder();
  await certs('create DIR --host env.internal 10.0.0.1 fd00::1 --user alice');
});

const certs = (line: string): Promise<RunResult> => run(['certs', ...line.split(' ').map((word) => word.replace('DIR', folder))]);
const certificateOf = (name: string): X509Certificate => new X509Certificate(readFileSync(join(folder, `${name}.pem`)));
const namesOf = (id: number): string | undefined => certificateOf(`member-${id}`).subjectAltName;
const contents = (): readonly string[] =>
  readdirSync(folder).map((file) => `${file} ${readFileSync(join(folder, file), 'utf8')}`);

test('a renewal keeps the hosts of each member, prints them, and includes members that were added later', async () => {
  await certs('member 7 --directory DIR --host seven.internal');
  const before = [1, 7].map((id) => certificateOf(`member-${id}`));
  const { exitCode, stderr } = await certs('create DIR --renew --user alice');
  expect(exitCode).toBe(0);
  expect(stderr).toContain('Clients can connect to member 1 as env.internal, 10.0.0.1, fd00::1.\n');
  expect(stderr).toContain('Clients can connect to member 7 as seven.internal.\n');
  expect([1, 7].map(namesOf)).toEqual(before.map(({ subjectAltName }) => subjectAltName));
  expect(certificateOf('member-7').serialNumber).not.toBe(before[1]!.serialNumber);
});

test('a renewal with other hosts names the hosts that clients can no longer use', async () => {
  const { stderr } = await certs('create DIR --renew --host ENV.internal fd00:0::1');
  expect(stderr).toContain('member 2 as env.internal, fd00::1. They can no longer use 10.0.0.1.\n');
});

test('a renewal does not guess the hosts of a damaged certificate', async () => {
  writeFileSync(join(folder, 'member-3.pem'), 'damaged');
  const before = contents();
  expect(await certs('create DIR --renew')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('member 3 are unknown'),
  });
  expect(contents()).toEqual(before);
});

test.each(['create DIR --renew', 'create DIR --members 4,5 --host a'])(
  '"certs %s" adds no user admin to other users',
  async (line) => {
    expect(await certs(line)).toMatchObject({ exitCode: 0 });
    expect(readdirSync(folder).filter((file) => file.startsWith('user-'))).toEqual(['user-alice-key.pem', 'user-alice.pem']);
  },
);

test('a new directory gets three members for this machine and the user admin, and a renewal renews that user', async () => {
  expect((await certs('create DIR/new')).stderr).toContain('member 3 as localhost, 127.0.0.1, ::1.');
  expect((await certs('create DIR/new --renew')).stderr).toContain('members 1, 2, 3 and user admin');
});

test('certs member creates only the certificate of one member, with the existing CA', async () => {
  const before = contents();
  expect(await certs('member 4 --directory DIR --host 10.0.0.4')).toMatchObject({ exitCode: 0 });
  const changed = contents().filter((file) => !before.includes(file));
  expect(changed.map((file) => file.split(' ')[0])).toEqual(['member-4-key.pem', 'member-4.pem']);
  expect(namesOf(4)).toBe('URI:env-cli://member/4, IP Address:10.0.0.4');
  expect(certificateOf('member-4').verify(certificateOf('ca').publicKey)).toBe(true);
  expect((await certs('member 4 --directory DIR --renew')).stderr).toContain('member 4 as 10.0.0.4.');
});

test.each([
  ['member 4 --directory DIR', 2, 'Set --host'],
  ['member 4 3 --directory DIR --host a', 1, 'member-3.pem already exists'],
  ['member 4, --directory DIR --host a', 2, "invalid member id '4,'"],
  ['member 4 --directory DIR --host a:7371', 2, 'without ports'],
  ['member 4 --directory DIR/other --host a', 1, 'contains no CA'],
  ['create DIR --renew --host a,b', 2, 'separated by spaces'],
  ['create DIR --members 4', 1, "'env-cli certs member'"],
  ['create DIR/ca.pem', 1, 'cannot write'],
])('"certs %s" is refused and changes nothing', async (line, exitCode, message) => {
  const before = contents();
  expect(await certs(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) });
  expect(contents()).toEqual(before);
});

test('regions share a CA that is not the one of the members, and a renewal keeps their jurisdictions', async () => {
  for (const words of ['eu --jurisdiction eu,de', 'ca', 'eu --renew'])
    expect((await certs(`region ${words} --directory DIR`)).exitCode).toBe(0);
  expect(certificateOf('region-eu').subjectAltName).toBe(
    'URI:env-cli://region/eu, URI:env-cli://jurisdiction/eu, URI:env-cli://jurisdiction/de',
  );
  for (const name of ['region-eu', 'region-ca'])
    expect(['federation-ca', 'ca'].map((ca) => certificateOf(name).verify(certificateOf(ca).publicKey))).toEqual([true, false]);
  const before = contents();
  for (const words of ['eu', 'EU', 'eu-key', 'us --jurisdiction U.S.', 'us --renew'])
    expect((await certs(`region ${words} --directory DIR`)).exitCode).not.toBe(0);
  expect(contents()).toEqual(before);
});
