import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { createAuthority, hostsOf, issue, jurisdictionsOf } from '@env-cli/certificates';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { addContext } from '../../../settings/new-context.ts';
import { writePrivateFile } from '../../../settings/private-file.ts';
import { run } from '../../../testing/run-program.ts';
import { isSignedBy } from '../authorities.ts';
import { credentialEdits, type Renewal } from './certificate-edits.ts';
import { outdatedContexts } from './own-contexts.ts';
import { remainingTasks } from './remaining-tasks.ts';
import { type RenewalKind, stagesOf } from './stages.ts';

const renewal: Renewal = { admin: 'alice', days: 365, isContinued: false, federation: null };
const hosts = ['fd00::1', 'env.example'];
const dayMs = 86_400_000;
let folder: ClusterFolder;

beforeEach(async () => {
  const path = mkdtempSync(join(tmpdir(), 'env-cli-renew-'));
  const authority = await createAuthority();
  const files = {
    machines: 'member-1 fd00::1\n',
    'member-1/member.toml': '[server]\ncluster_id = "a"\nmember_id = 1\ndata_dir = "d"\nlisten = "l"\n',
    'member-1/ca.pem': authority.certificate,
    ...credentialEdits(['certs/ca'], authority),
    ...credentialEdits(['member-1/member'], await issue(authority, { memberId: 1, hosts }, 9)),
    ...credentialEdits(['certs/user-alice'], await issue(authority, { user: 'alice' }, 9)),
    ...credentialEdits(['certs/user-bob'], await issue(authority, { user: 'bob' }, 9)),
  };
  for (const [file, text] of Object.entries(files)) writePrivateFile(join(path, file), text);
  folder = ClusterFolder.open(path);
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(folder.path, { recursive: true });
});

const signs = (trust: string, name: string): boolean => isSignedBy(folder.read(`${name}.pem`), trust);

/** Checks each pair of files that can meet while the members restart. */
async function pass(kind: RenewalKind, settings = renewal): Promise<void> {
  for (const { edits } of await stagesOf(folder, kind, settings)) {
    const states = [folder, folder.with(edits)];
    for (const [one, other] of states.flatMap((first) => states.map((second) => [first, second] as const))) {
      expect(isSignedBy(one.read('member-1/member.pem'), other.read('member-1/ca.pem'))).toBe(true);
      expect(isSignedBy(one.read('member-1/member.pem'), other.read('certs/ca.pem'))).toBe(true);
      expect(isSignedBy(one.read('certs/user-alice.pem'), other.read('member-1/ca.pem'))).toBe(true);
    }
    folder.write(edits);
  }
}

test('members and the administrator trust each other at each moment of a change of the CA', async () => {
  const old = folder.read('certs/ca.pem');
  await pass('new-ca');
  const next = folder.credential('next-ca');
  await pass('same-ca');
  await pass('new-ca');
  expect([signs(old, 'member-1/member'), folder.read('certs/ca.pem')]).toEqual([true, old + next.certificate]);
  await pass('retire-old-ca');
  expect([folder.credential('ca'), folder.read('member-1/ca.pem')]).toEqual([next, next.certificate]);
  expect([hostsOf(folder.read('member-1/member.pem')), folder.has('certs/next-ca-key.pem')]).toEqual([hosts, false]);
});

test('with two CAs, the new one signs for users and the old one for members', async () => {
  const old = folder.read('certs/ca.pem');
  await pass('new-ca');
  expect(remainingTasks(folder, renewal)).toContain('  bob: ends with the old CA');
  expect(remainingTasks(folder, renewal).join()).toMatch(/Replace each ENV_CLI_CONNECTION.*--retire-old-ca/);
  for (const line of ['user bob --renew', 'member 2 --host two'])
    await run(['certs', ...line.split(' '), '--directory', folder.pathOf('certs')]);
  expect([signs(folder.read('certs/next-ca.pem'), 'certs/user-bob'), signs(old, 'certs/member-2')]).toEqual([true, true]);
});

test('a change of the CA needs no old key, and users get certificates between its two steps', async () => {
  const old = folder.read('certs/ca.pem');
  folder.write({ 'certs/ca-key.pem': null });
  await expect(stagesOf(folder, 'same-ca', renewal)).rejects.toThrow('--new-ca');
  await pass('new-ca');
  const next = folder.credential('next-ca');
  await run(['certs', 'user', 'bob', '--renew', '--directory', folder.pathOf('certs')]);
  expect([signs(next.certificate, 'certs/user-bob'), signs(old, 'member-1/member')]).toEqual([true, true]);
  await expect(stagesOf(folder, 'same-ca', renewal)).rejects.toThrow('--retire-old-ca');
  await pass('retire-old-ca');
  expect([folder.credential('ca'), folder.read('member-1/ca.pem')]).toEqual([next, next.certificate]);
});

test('a CA without its key is replaced at once after the certificates of the members have expired', async () => {
  folder.write({ 'certs/ca-key.pem': null });
  jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 10 * dayMs);
  folder.write((await stagesOf(folder, 'new-ca', renewal))[0]!.edits);
  const { certificate } = folder.credential('ca');
  expect([signs(certificate, 'member-1/member'), signs(certificate, 'certs/user-alice')]).toEqual([true, true]);
});

test('the old CA cannot be retired before all members trust the new one', async () => {
  folder.write((await stagesOf(folder, 'new-ca', renewal))[0]!.edits);
  await expect(stagesOf(folder, 'retire-old-ca', renewal)).rejects.toThrow("--new-ca' first");
});

const continuedEdits = async () => Object.keys((await stagesOf(folder, 'same-ca', { ...renewal, isContinued: true }))[0]!.edits);

test('a renewal that continues issues certificates again only if they are old', async () => {
  expect(await continuedEdits()).toEqual([]);
  jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 8 * dayMs);
  expect(await continuedEdits()).toContain('member-1/member.pem');
});

test('a renewal warns about a CA that ends first, and replaces an expired CA only with --new-ca', async () => {
  const old = folder.read('certs/ca.pem');
  expect(remainingTasks(folder, renewal).join()).not.toContain('Warning');
  expect(remainingTasks(folder, { ...renewal, days: 3_651 }).join()).toContain('Warning: the CA ends');
  jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_651 * dayMs);
  await expect(stagesOf(folder, 'same-ca', renewal)).rejects.toThrow('has expired');
  folder.write((await stagesOf(folder, 'new-ca', renewal))[0]!.edits);
  const trust = folder.read('member-1/ca.pem');
  expect([trust.includes(old), signs(trust, 'member-1/member'), signs(trust, 'certs/user-alice')]).toEqual([false, true, true]);
});

test('a renewal refuses the key and the certificates of another CA', async () => {
  const other = await createAuthority();
  await expect(stagesOf(folder.with({ 'certs/ca-key.pem': other.key }), 'same-ca', renewal)).rejects.toThrow('are not a CA');
  await expect(stagesOf(folder.with(credentialEdits(['certs/ca'], other)), 'same-ca', renewal)).rejects.toThrow(
    'not a certificate of',
  );
});

test('the certificate of a region keeps its jurisdictions, and needs the CA that signed it', async () => {
  const authority = await createAuthority();
  const region = await issue(authority, { region: 'eu', jurisdictions: ['de', 'eu'] }, 9);
  folder.write(credentialEdits(['member-1/region', 'certs/region-eu'], region));
  expect(remainingTasks(folder, renewal)[0]).toContain('Set --federation');
  const signedBy = (signer: typeof authority) => ({
    ...renewal,
    federation: folder.with(credentialEdits(['certs/federation-ca'], signer)),
  });
  await expect(pass('same-ca', signedBy(await createAuthority()))).rejects.toThrow('did not sign');
  await pass('same-ca', signedBy(authority));
  const renewed = folder.read('member-1/region.pem');
  expect(renewed).not.toBe(region.certificate);
  expect([jurisdictionsOf(renewed), folder.read('certs/region-eu.pem')]).toEqual([['de', 'eu'], renewed]);
});

test('only a context of the administrator gets the new key, and a context of another cluster gets nothing', async () => {
  const env = { HOME: folder.path };
  const add = (name: string, user: string, ca = folder.read('certs/ca.pem')) => {
    const { certificate: cert, key } = folder.credential(`user-${user}`);
    addContext(env, { name, options: {}, files: { ca, cert, key }, isDefault: false });
  };
  add('own', 'alice');
  add('bob', 'bob');
  add('other', 'alice', (await createAuthority()).certificate);
  await pass('new-ca');
  const [ca, { certificate: cert, key }] = [folder.read('certs/ca.pem'), folder.credential('user-alice')];
  expect(Object.fromEntries(outdatedContexts(env, folder, { admin: 'alice', retired: '' }))).toEqual({
    own: { ca, cert, key },
    bob: { ca },
  });
});

test.each([
  ['--dry-run', 'only with the folder'],
  ['prod --to file', 'only without the folder'],
  ['prod --force', 'only without the folder'],
])('rotate-master-key refuses %s', async (words, message) => {
  expect(await run(['cluster', 'rotate-master-key', ...words.split(' ')])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(message),
  });
});
