import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { timestampFromDate } from '@bufbuild/protobuf/wkt';
import { issuerPresets } from '@env-cli/identity';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

const token = 'envcli_7secret';
const expireTime = timestampFromDate(new Date('2026-12-23T08:02:00Z'));
const createTime = timestampFromDate(new Date('2026-11-23T08:02:00Z'));
const listed = { id: '7', service: 'payments/api', createdBy: 'alice', reason: 'for CI', expireTime, createTime };

const folder = useFolder();
let member: FakeMember;
beforeAll(async () => {
  member = await FakeMember.start({});
});
afterAll(() => {
  member.stop();
});
beforeEach(() => {
  member.requests.length = 0;
  Object.assign(member.handlers, {
    'Access.CreateToken': () => ({ id: '7', token, expireTime }),
    'Access.Tokens': () => ({ tokens: [listed] }),
    'Access.DeleteToken': ({ id }: { readonly id: string }) => ({ deleted: id === '7' }),
    'Access.Change': () => ({ changed: true }),
    'Access.Issuers': () => ({ issuers: [] }),
    'Cluster.Status': () => ({ featureLevel: 8 }),
  });
});

const cli = (line: string, stdin = ''): Promise<RunResult> =>
  run(line.split(' '), { env: { ENV_CLI_ENDPOINT: member.address }, stdin });

describe('token', () => {
  test('token create prints only the token to standard output, and its id and end as a message', async () => {
    expect(await cli('token create payments/api --for 30d --reason CI -n prod')).toEqual({
      exitCode: 0,
      stdout: `${token}\n`,
      stderr: expect.stringMatching(
        /^The token has the id 7 and ends at 2026-12-23 08:02:00Z\. .*\n.* service:prod\/payments\/api.*\n.* no TLS/,
      ),
    });
    const request = { namespace: 'prod', service: 'payments/api', reason: 'CI', expireTime: '2026-12-23T08:02:00Z' };
    expect(member.calls.slice(0, 1)).toEqual([{ method: 'Access.CreateToken', request }]);
  });

  test('token create --read deletes its token if the grant fails after its check', async () => {
    for (const method of ['WhoAmI', 'Show', 'DeleteToken']) member.handlers[`Access.${method}`] = () => ({});
    member.handlers['Access.Change'] = ({ dryRun }) =>
      dryRun ? {} : new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'denied');
    expect(await cli('token create payments/api --read payments/prod')).toMatchObject({ exitCode: 1, stdout: '' });
    expect(member.calls.at(-1)).toMatchObject({ method: 'Access.DeleteToken', request: { id: '7' } });
  });

  test('token list shows who created a token and why, and when it was last used', async () => {
    const lastUseDay = timestampFromDate(new Date('2026-12-01T00:00:00Z'));
    member.handlers['Access.Tokens'] = () => ({ tokens: [listed, { ...listed, id: '8', lastUseDay }] });
    expect((await cli('token list payments/api')).stdout).toBe(
      'ID  SERVICE       ENDS                  LAST USED   CREATED BY  REASON\n' +
        '7   payments/api  2026-12-23 08:02:00Z  never       alice       for CI\n' +
        '8   payments/api  2026-12-23 08:02:00Z  2026-12-01  alice       for CI\n',
    );
    member.handlers['Access.Tokens'] = () => ({ tokens: [] });
    expect((await cli('token list')).stderr).toContain("run 'env-cli token create SERVICE'");
  });

  test('token delete fails if the token does not exist', async () => {
    expect(await cli('token delete 7 --reason lost')).toEqual({ exitCode: 0, stdout: '', stderr: 'The token was deleted.\n' });
    expect(member.calls.at(-1)!.request).toEqual({ id: '7', reason: 'lost' });
    expect(await cli('token delete 8')).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('env-cli token list') });
  });
});

describe('issuer create', () => {
  test('a preset contains the settings that all tokens of a platform have in common', async () => {
    const flags = '--preset github --audience env-cli --require repository_owner_id=12,34 --reason CI';
    expect(await cli(`issuer create github ${flags}`)).toMatchObject({ exitCode: 0 });
    const { url, algorithms, subjects, tokenAgeMaxS } = issuerPresets.github;
    const setIssuer = {
      name: 'github',
      url,
      audiences: ['env-cli'],
      algorithms,
      requiredClaims: [{ claim: 'repository_owner_id', values: ['12', '34'] }],
      subjects,
      tokenAgeMaxSeconds: tokenAgeMaxS,
    };
    expect(member.calls.at(-1)!.request).toEqual({ edits: [{ setIssuer }], reason: 'CI' });
  });

  test('flags replace the settings of a preset, and files contain keys and certificates', async () => {
    const [keys, ca] = [join(folder, 'keys.json'), join(folder, 'ca.pem')];
    writeFileSync(keys, '{"keys":[]}');
    writeFileSync(ca, 'PEM');
    const flags = `--preset kubernetes --url https://k8s.test --audience a --audience b --subject {sub} --keys ${keys} --issuer-ca ${ca}`;
    await cli(`issuer create k8s ${flags}`);
    const setIssuer = { url: 'https://k8s.test', audiences: ['a', 'b'], subjects: ['{sub}'], keys: '{"keys":[]}', ca: 'PEM' };
    expect(member.calls.at(-1)!.request).toMatchObject({ edits: [{ setIssuer }] });
  });

  test.each([
    ['--audience a', 3_600],
    ['--client-id a --scope offline_access', 3_600],
    ['--client-id a', 86_400],
    ['--client-id a --token-age-max 10h', 36_000],
    ['--preset kubernetes --audience a --token-age-max 15m', 900],
    ['--preset azure --audience a', 90_000],
    ['--audience a --token-age-max 25h', 90_000],
  ])('with "%s", the cluster accepts a token for %d seconds', async (flags, tokenAgeMaxSeconds) => {
    await cli(`issuer create corp --url https://a ${flags}`);
    expect(member.calls.at(-1)!.request).toMatchObject({ edits: [{ setIssuer: { tokenAgeMaxSeconds } }] });
  });

  test.each([
    ['https://oidc.eks.eu-west-1.amazonaws.com/id/1', true],
    ['https://kubernetes.default.svc.cluster.local', false],
    ['https://kubernetes.default.svc', false],
  ])('fixed keys for %s get a warning: %s', async (url, isWarned) => {
    const keys = join(folder, 'keys.json');
    writeFileSync(keys, '{"keys":[]}');
    const { exitCode, stderr } = await cli(`issuer create k8s --url ${url} --audience a --keys ${keys}`);
    expect([exitCode, stderr.includes('omit --keys')]).toEqual([0, isWarned]);
  });

  test.each([
    ['https://login.microsoftonline.com/1/v2.0 --subject {email}', true],
    ['https://login.microsoftonline.com/1/v2.0 --subject {oid}', false],
    ['https://login.example.com --subject {email}', false],
  ])('the issuer %s gets a warning about unconfirmed e-mail addresses: %s', async (words, isWarned) => {
    const { exitCode, stderr } = await cli(`issuer create corp --audience a --url ${words}`);
    expect([exitCode, stderr.includes('does not confirm e-mail addresses')]).toEqual([0, isWarned]);
  });

  test('issuer update does not create an issuer', async () => {
    expect(await cli('issuer update ci --subject {sub}')).toMatchObject({ exitCode: 3 });
    expect(member.calls.map(({ method }) => method)).not.toContain('Access.Change');
  });

  test.each([
    ['issuer create corp', 2, 'Set --url'],
    ['issuer create corp --url https://a --token-age-max 26h', 2, 'from 1m to 25h'],
    ['issuer update corp', 2, 'Set --subject or --token-age-max'],
    ['issuer create corp --url https://a --require team', 2, 'CLAIM=VALUE'],
    ['issuer create corp --url https://a --keys /does/not/exist', 1, 'cannot read /does/not/exist: ENOENT'],
  ])('"%s" is refused before a request', async (line, exitCode, message) => {
    expect(await cli(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) });
    expect(member.calls).toEqual([]);
  });
});

test('issuer list shows the form of the principals of each issuer', async () => {
  expect((await cli('issuer list')).stderr).toContain("run 'env-cli issuer create NAME'");
  const requiredClaims = [{ claim: 'hd', values: ['example.com'] }];
  const corp = { name: 'corp', url: 'https://a', audiences: ['x'], clientId: 'y', subjects: ['{sub}'], requiredClaims };
  member.handlers['Access.Issuers'] = () => ({ issuers: [corp] });
  expect((await cli('issuer list')).stdout).toBe(
    'NAME  URL        AUDIENCES  REQUIRED        PRINCIPAL\ncorp  https://a  x, y       hd=example.com  corp:{sub}\n',
  );
});

test('issuer delete fails if the issuer does not exist', async () => {
  expect(await cli('issuer delete corp --reason merger')).toMatchObject({ exitCode: 0 });
  expect(member.calls.at(-1)!.request).toEqual({ edits: [{ deleteIssuer: 'corp' }], reason: 'merger' });
  member.handlers['Access.Change'] = () => ({ changed: false });
  expect(await cli('issuer delete corp')).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('does not exist') });
});

describe('issuer test', () => {
  const claims = JSON.stringify({ sub: 'bob' });

  test('the token comes from standard input, and the output names its claims and principal', async () => {
    member.handlers['Access.TestToken'] = () => ({ principal: 'corp:bob', groups: ['corp/shop'], expireTime, claims });
    expect(await cli('issuer test', 'a.b.c\n')).toEqual({
      exitCode: 0,
      stdout: 'CLAIM  VALUE\nsub    "bob"\n',
      stderr: 'The token proves corp:bob with the groups corp/shop until 2026-12-23 08:02:00Z.\n',
    });
    expect(member.calls[0]).toEqual({ method: 'Access.TestToken', request: { token: 'a.b.c' } });
  });

  test('issuer test reports a token without the claim for groups', async () => {
    member.handlers['Access.TestToken'] = () => ({ principal: 'corp:bob', expireTime, claims });
    member.handlers['Access.Issuers'] = () => ({ issuers: [{ name: 'co' }, { name: 'corp', groupsClaim: 'roles' }] });
    expect(await cli('issuer test', 'a.b.c')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('has no claim roles'),
    });
  });

  test('a refused token is an error that names the broken rule, but not the token', async () => {
    member.handlers['Access.TestToken'] = () => ({ problem: 'it has ended', claims });
    const result = await cli('issuer test', 'a.b.c');
    expect(result).toMatchObject({ exitCode: 1, stderr: 'env-cli: the cluster refuses the token: it has ended\n' });
    expect(result.stdout + result.stderr).not.toContain('a.b.c');
    expect(await cli('issuer test')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('contains no token') });
  });
});
