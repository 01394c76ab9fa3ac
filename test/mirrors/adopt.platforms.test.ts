import type { Client } from '@env-cli/client';
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { denial, type Statement } from '../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import type { User } from '../kit/user.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';

const moto = emulatorOrSkip('moto');
const everything: Statement = { Effect: 'Allow', Action: '*', Resource: '*' };

(moto === null ? describe.skip : describe)('the adoption of Parameter Store (moto) by a real member', () => {
  let account: EmulatedAccount;
  let store: EmulatedStore;
  let admin: User;
  let client: Client;
  let count = 0;
  /** The namespace, and the folder in the store, of the running test. */
  let namespace: string;

  /** `PLACE` stands for the folder of the test. */
  const placed = (line: string): string =>
    `${line.replace('PLACE', `--aws-ssm --high-throughput --target-prefix /${namespace}/`)} -n ${namespace}`;
  const attempt = (line: string) => admin.attempt(placed(line));
  const cli = async (line: string, exitCode = 0) => (await admin.output(placed(line), { exitCode })).replaceAll(/ +/g, ' ');
  const inspect = () => store.inspect(`/${namespace}`);
  const values = async () => Object.fromEntries(await store.parameters(`/${namespace}`));
  /** Names that end with `KEY` are encrypted. */
  async function seed(parameters: Readonly<Record<string, string>>): ReturnType<typeof inspect> {
    for (const [name, value] of Object.entries(parameters))
      await store.putParameter(`/${namespace}/${name}`, value, name.endsWith('KEY') ? 'SecureString' : 'String');
    return await inspect();
  }
  /** Runs an adoption that must fail before any change. */
  async function refused(flags = ''): Promise<string> {
    const state = async () => [await inspect(), await cli('mirror list'), (await client.cluster.status()).revision];
    const before = await state();
    const output = await cli(`cloud adopt m PLACE --yes${flags}`, 1);
    expect(await state()).toEqual(before);
    return output;
  }

  beforeAll(async () => {
    account = closedAtEnd(await startAccount(moto!, [everything]));
    store = new EmulatedStore(account.emulator);
    const flags = ['--aws-region=eu-west-1', `--aws-account-id=${account.account}`];
    ({ admin, client } = await useCluster({ needs: 'mirrors', env: account.memberEnv, flags }));
  });
  beforeEach(() => {
    namespace = `team${++count}`;
    account.proxy.policy = [everything];
  });

  test('an import, a new mirror and its deletion leave every parameter as it was', async () => {
    const before = await seed({ 'shop/PORT': '80', 'shop/KEY': 'k', 'shop/2fa': 'x', region: 'eu' });
    expect(await cli('cloud list PLACE')).toContain(`/${namespace}/region does not match`);
    expect(await cli('cloud import shop PLACE --yes', 1)).toContain('--skip-unfit');
    const pulled = await cli('cloud sync pull PLACE --yes --skip-unfit');
    expect(pulled).toMatch(/shop\/2fa has no valid name[^]*\/region/);
    await cli('mirror create m --scope / PLACE');
    await cli('set shop NEW=1 --wait mirrored');
    expect(await cli('mirror delete m --yes')).toContain('is deleted');
    expect(await inspect()).toEqual(before);
  });

  test('a missing permission or a wrong account is named before anything changes', async () => {
    await seed({ 'shop/PORT': '80' });
    expect(await refused(' --account 999999999999')).toMatch(/123456789012.*999999999999/);
    for (const action of ['ssm:GetParametersByPath', 'ssm:PutParameter', 'ssm:AddTagsToResource', 'ssm:RemoveTagsFromResource']) {
      account.proxy.policy = [everything, denial(action)];
      expect(await refused()).toContain(action);
    }
  });

  test('a dry run names both of two colliding names, and makes no call that writes', async () => {
    await seed({ 'Shop/PORT': '1', 'shop/PORT': '2', 'mail/PORT': '3' });
    account.proxy.reset();
    const output = await cli('cloud adopt m PLACE --dry-run --yes');
    expect(output.match(/collides: .* would both become shop/g)).toHaveLength(2);
    expect(output).toContain('would adopt 1 object in 1 environment, and leave 2 alone');
    expect(account.proxy.writes()).toEqual([]);
  });

  test('an existing environment is changed or written to the store only with the proposed flags', async () => {
    await seed({ 'shop/PORT': '80', 'mail/PORT': '25' });
    await cli('create shop PORT=81 OWN=1');
    await cli('create earlier OWN=2 --label mirror/m=true');
    expect(await refused()).toMatch(/earlier: only the cluster has OWN[^]*other values for PORT.*--overwrite[^]*--merge/);
    await cli('cloud adopt m PLACE --yes --overwrite --merge');
    expect(await values()).toEqual({ 'shop/PORT': '80', 'shop/OWN': '1', 'mail/PORT': '25', 'earlier/OWN': '2' });
  });

  test('an adoption replaces a value by a placeholder only with --allow-empty', async () => {
    await seed({ 'shop/PORT': '[REDACTED]' });
    await cli('create shop PORT=81');
    expect(await refused()).toMatch(/a placeholder would replace PORT.*--allow-empty/);
    await cli('cloud adopt m PLACE --yes --overwrite --allow-empty');
    expect(await cli('get shop PORT --reveal')).toContain('[REDACTED]');
  });

  test('an interrupted adoption can be repeated, and a repetition adopts only new objects', async () => {
    await seed({ 'a/PORT': '1', 'b/PORT': '2', 'b/OLD': '3', 'b/KEPT': '4' });
    const interruption = new AbortController();
    const interrupted = client.clouds.adopt(
      'm',
      { provider: 'aws-ssm', prefix: `/${namespace}/` },
      {
        namespace,
        apply: true,
        probe: false,
        signal: interruption.signal,
        onProgress: ({ stage, done }) => void (stage === 'import' && done > 0 && interruption.abort()),
      },
    );
    await expect(interrupted).rejects.toMatchObject({ reason: 'CANCELLED' });
    expect(await cli('cloud adopt m PLACE --yes')).toMatch(/has adopted 4 objects[^]*--drift overwrite --namespace \w+'\.\n$/);
    await cli('mirror pause m');
    await cli('unset b OLD --yes');
    await seed({ 'New/KEY': 'k' });
    expect(await cli('cloud adopt m PLACE --yes', 1)).toContain('cannot deliver');
    await cli('mirror resume m');
    await cli('mirror wait m');
    await cli('set new KEY=l --wait mirrored');
    expect(await values()).toEqual({ 'a/PORT': '1', 'b/PORT': '2', 'b/KEPT': '4', 'New/KEY': 'l' });
  });

  test('parameters directly in the folder become one environment', async () => {
    await seed({ PORT: '80', KEY: 'k', OLD: '1', 'other/PORT': '1' });
    expect(await cli('cloud adopt m PLACE --into shop/prod --yes')).toContain(
      'has adopted 3 objects in 1 environment, and left 1',
    );
    expect(await cli('move shop/prod shop/live', 1)).toContain('would lose all adopted objects');
    await cli('set shop/prod PORT=81 --wait mirrored');
    expect(await cli('unset shop/prod OLD', 1)).toMatch(/for good.*add --yes/s);
    await cli('unset shop/prod OLD --yes --wait mirrored');
    await cli('mirror delete m --yes');
    expect(await values()).toEqual({ PORT: '81', KEY: 'k', 'other/PORT': '1' });
    expect(JSON.stringify(await inspect())).not.toContain('env-cli');
  });

  test('JSON objects are found, and keep the order and the types of their fields', async () => {
    await seed({ db: '{ "port": 5432, "host": "h", "tls": true }' });
    await cli('cloud adopt m PLACE --yes');
    await cli('set db port=5433 --wait mirrored');
    expect(await cli('set db tls=yes --wait mirrored', 1)).toContain('as a boolean');
    expect(await values()).toEqual({ db: '{"port":5433,"host":"h","tls":true}' });
  });

  test('an adopted plain parameter is encrypted only after the user agrees', async () => {
    await seed({ 'shop/PORT': '80' });
    await cli('cloud adopt m PLACE --yes');
    expect(await cli('mark shop PORT --secret --wait mirrored', 1)).toContain('--encrypt-adopted');
    expect(Object.values(await inspect())).toMatchObject([{ Type: 'String', Version: 1 }]);
    await cli('mirror update m --encrypt-adopted');
    await cli('mirror wait m');
    expect(Object.values(await inspect())).toMatchObject([{ Type: 'SecureString', Version: 2, Value: '80' }]);
  });

  test('drift keeps no removed secret, and a pull brings no old value back', async () => {
    await seed({ 'shop/PORT': '80', 'shop/OLD_KEY': 'a', 'shop/NEXT_KEY': 'b', 'shop/KEY': 'c', 'shop/HOST': 'h' });
    await cli('cloud adopt m PLACE --yes');
    await store.putParameter(`/${namespace}/shop/PORT`, 'hidden', 'SecureString');
    expect(await cli('unset shop OLD_KEY --yes --wait mirrored', 1)).toContain(
      'env-cli cloud sync pull shop --mirrors m --overwrite',
    );
    expect(await values()).not.toHaveProperty(['shop/OLD_KEY']);
    await cli('mirror pause m');
    await cli('unset shop NEXT_KEY --yes');
    await cli('set shop KEY=rotated');
    expect(await cli('cloud sync pull shop --mirrors m --overwrite --yes')).toContain("lacks the cluster's change of KEY");
    expect(await cli('export shop --reveal -o dotenv')).toBe('HOST=h\nKEY=rotated\nPORT=hidden\n');
    expect(await cli('get shop')).not.toContain('hidden');
    expect(await cli('mirror delete m --release --dry-run')).toContain('drops undelivered changes (1 pending');
    for (const line of ['move shop mall', 'delete shop'])
      expect(await cli(`${line} --dry-run`)).toMatch(/also adopted ones.*\s*.*the mirror m/);
    await cli('mirror resume m');
    await cli('mirror delete m --release --yes');
    expect(await values()).toEqual({ 'shop/PORT': 'hidden', 'shop/KEY': 'rotated', 'shop/HOST': 'h' });
  });

  test('a repetition refuses other choices, and adopts only what its prefix selects', async () => {
    await seed({ 'a/PORT': '1', 'b/PORT': '2', 'c/PORT': '3' });
    account.proxy.policy = [everything, denial('ssm:PutParameter')];
    await cli('cloud adopt m PLACE --prefix a --no-probe --yes');
    for (const flags of ['--into other', '--layout blob', '--prefix b'])
      expect((await attempt(`cloud adopt m PLACE ${flags} --dry-run`)).stderr).toMatch(
        /differs from the existing mirror|mirror update m --scope/,
      );
    await cli('mirror update m --no-prefix');
    expect(await cli('cloud adopt m PLACE --prefix b --dry-run')).toContain('would adopt 1 object');
  });

  test('the probe of an adoption passes at Secrets Manager', async () => {
    await store.call('secretsmanager', 'secretsmanager.CreateSecret', { Name: `${namespace}/db`, SecretString: '{"port":1}' });
    expect(await cli(`cloud adopt m --aws-secrets-manager --target-prefix ${namespace}/ --yes`)).toContain(
      'has adopted 1 object',
    );
  });

  test('the advice about the tags of an abandoned mirror removes them', async () => {
    const before = await seed({ 'shop/PORT': '80' });
    await cli('cloud adopt m PLACE --yes');
    await cli('mirror delete m --abandon --yes');
    expect(await cli('cloud update shop PORT=81 PLACE', 1)).toMatch(/deleted mirror.*cloud adopt.*--release/);
    await cli('cloud adopt next PLACE --yes');
    await cli('mirror delete next --release --yes');
    expect(await inspect()).toEqual(before);
  });

  test('a wrong name, an empty place and a place of another mirror are refused', async () => {
    expect(await cli('cloud adopt m PLACE', 3)).toContain('--target-prefix');
    await seed({ 'shop/PORT': '80' });
    expect((await attempt('cloud adopt m PLACE --exclude shpo')).stderr).toContain('no object or environment shpo');
    expect(await refused(' --exclude shop')).toContain('is excluded');
    await cli('mirror create other --scope / PLACE');
    expect((await attempt('cloud adopt m PLACE --yes')).stderr).toContain('would overlap with mirror other');
  });
});
