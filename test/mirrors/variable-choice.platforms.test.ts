import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import type { User, UserOptions } from '../kit/user.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';

jest.setTimeout(180_000);
const moto = emulatorOrSkip('moto');
const note = (name: string): RegExp => new RegExp(`become secrets: ${name}\\. The mirror files .* It is paused`);

(moto === null ? describe.skip : describe)('mirrors with a choice of variables or a scan interval (moto)', () => {
  let account: EmulatedAccount;
  let store: EmulatedStore;
  let admin: User;
  let folder: string;
  let count = 0;
  /** The namespace, and the folder in the stores, of the running test. */
  let namespace: string;

  /** `SSM`, `MANAGER` and `FILES` stand for the targets of the test. */
  async function cli(line: string, exitCode = 0, options: UserOptions = {}): Promise<string> {
    const placed = line
      .replace('SSM', `--aws-ssm --high-throughput --target-prefix /${namespace}/`)
      .replace('MANAGER', `--aws-secrets-manager --target-prefix ${namespace}/`)
      .replace('FILES', `--file ${join(folder, namespace)} --format json`);
    return (await admin.output(`${placed} -n ${namespace}`, { ...options, exitCode })).replaceAll(/ +/g, ' ');
  }
  const parameters = async () =>
    Object.fromEntries([...(await store.parameters(`/${namespace}`))].map(([name, value]) => [name.split('/').at(-1), value]));
  async function secrets(): Promise<string[]> {
    const { SecretList } = await store.call('secretsmanager', 'secretsmanager.ListSecrets', { MaxResults: 100 });
    return (SecretList as { Name: string; DeletedDate?: number }[])
      .flatMap(({ Name, DeletedDate }) => (Name.startsWith(`${namespace}/`) && !DeletedDate ? Name.split('/').at(-1)! : []))
      .toSorted();
  }
  const pathOf = (environment: string): string => join(folder, namespace, `${environment}.json`);
  const file = (environment: string): unknown => JSON.parse(readFileSync(pathOf(environment), 'utf8'));
  const definition = async () => JSON.parse(await cli('mirror list -o json')).mirrors[0];
  async function createShop(): Promise<void> {
    await cli('create shop');
    await cli('set shop A=1 B=2 C=3');
    await cli('set shop KEY=k3y --secret');
  }
  async function settled(line: string): Promise<string> {
    const output = await cli(line);
    await cli('mirror wait');
    return output;
  }

  beforeAll(async () => {
    account = closedAtEnd(await startAccount(moto!, [{ Effect: 'Allow', Action: '*', Resource: '*' }]));
    store = new EmulatedStore(account.emulator);
    const flags = ['--aws-region=eu-west-1', `--aws-account-id=${account.account}`];
    ({ admin, folder } = await useCluster({ needs: 'mirrors', env: account.memberEnv, flags }));
  });
  beforeEach(() => {
    namespace = `team${++count}`;
  });

  test('two mirrors divide the variables, and a mark moves them whatever the brake and the withdrawal policy are', async () => {
    await createShop();
    await cli('set shop --template URL=db://${KEY}@host --template HOST=${A}.example');
    await cli('mirror create free --scope / SSM --variables plain --delete-brake 0 --withdrawal leave');
    await settled('mirror create paid --scope / MANAGER --variables secret --withdrawal leave');
    expect(await parameters()).toEqual({ A: '1', B: '2', C: '3', HOST: '1.example' });
    expect(await secrets()).toEqual(['KEY', 'URL']);
    expect(await cli('mirror plan free')).toContain('would change 0 of 4 keys');
    expect(await cli('mirror status free')).toContain('it delivers only plain variables');
    await cli('cloud sync check');
    expect(await cli('uses shop KEY')).toMatch(/^(?!.*free).*paid/s);

    const marked = await cli('mark shop A B --secret --wait mirrored');
    expect(marked).toContain('These variables of shop become secrets: A, B, HOST.');
    expect(marked).toContain(
      'The mirror free delivers no secret variables. It deletes these at its target, also adopted objects.',
    );
    expect(marked).toContain('The mirror paid delivers secret variables');
    expect([await parameters(), await secrets()]).toEqual([{ C: '3' }, ['A', 'B', 'HOST', 'KEY', 'URL']]);

    expect(await cli('mark shop B --no-secret --wait mirrored')).toContain('The mirror paid delivers no plain variables');
    expect([await parameters(), await secrets()]).toEqual([{ B: '2', C: '3' }, ['A', 'HOST', 'KEY', 'URL']]);
  });

  test('each write that moves a variable between mirrors says so, also in a dry run and in the preview of a member', async () => {
    await createShop();
    await cli('mirror create files --scope / FILES --variables plain');
    await cli('mirror pause files');
    expect(await cli('set shop A=4 --secret --dry-run -o json')).toMatch(
      /"notes": ?\[\s*"These variables of shop become secrets: A\./,
    );
    expect(await cli('set shop A=4 --secret --dry-run')).toMatch(note('A'));
    expect(await cli('set shop A=4 --secret')).toMatch(note('A'));
    expect(await cli('set shop A=5 NEW=6 --secret')).not.toContain('The mirror');
    expect(await cli('import - shop --format dotenv --secret', 0, { stdin: 'B=7\n' })).toMatch(note('B'));

    const apply = (spec: object): Promise<string> => {
      const stdin = JSON.stringify({
        apiVersion: 'env-cli.io/v1',
        kind: 'Environment',
        metadata: { name: 'web', namespace: 'apps' },
        spec,
      });
      return cli('apply -f -', 0, { stdin });
    };
    await apply({ variables: [{ name: 'D', value: '8' }] });
    expect(
      await apply({
        variables: [
          { name: 'D', template: '${G}' },
          { name: 'G', generate: {} },
        ],
      }),
    ).toMatch(note('D'));
  });

  test('an environment without a selected variable is delivered and equal, and a blob stays as an empty object', async () => {
    await cli('create shop');
    await cli('mirror create paid --scope / MANAGER --variables secret');
    await cli('mirror create files --scope / FILES --variables secret');
    await cli('set shop A=1 --wait mirrored');
    expect([await secrets(), file('shop')]).toEqual([[], {}]);
    expect(await cli('cloud sync check')).toContain('All environments are equal (2 environments)');
  });

  test('a narrower choice has a forecast and a question, and its deletions wait for a higher brake', async () => {
    await createShop();
    await settled('mirror create paid --scope / MANAGER');
    const narrow = 'mirror update paid --variables secret';
    expect(await cli(`${narrow} --dry-run`)).toMatch(/no longer delivers plain variables.*3 to delete.*exceed the delete brake/s);
    const asked = await cli(narrow, 1, { stdinIsTerminal: true, stderrIsTerminal: true, stdin: 'n\n' });
    expect(asked).toMatch(/3 to delete.*Continue\?.*cancelled/s);
    expect(await definition()).not.toHaveProperty('variables');

    await cli(narrow);
    expect(await cli('mirror wait', 1)).toContain('the delete brake stopped this deletion');
    expect(await secrets()).toEqual(['A', 'B', 'C', 'KEY']);
    await settled('mirror update paid --delete-brake 100');
    expect(await secrets()).toEqual(['KEY']);
    expect(await settled('mirror update paid --variables all')).toContain('it writes plain variables to its target');
    expect(await secrets()).toEqual(['A', 'B', 'C', 'KEY']);
  });

  test('a wider choice writes the added variables with the policy report, and a real deletion stays reported', async () => {
    await createShop();
    await settled('mirror create m --scope / SSM --variables secret --drift report');
    await settled('mirror update m --variables all');
    expect(await parameters()).toEqual({ A: '1', B: '2', C: '3', KEY: 'k3y' });

    await settled('mirror update m --variables plain');
    await store.call('ssm', 'AmazonSSM.DeleteParameter', { Name: `/${namespace}/shop/A` });
    await cli('mirror update m --variables all');
    expect(await cli('mirror wait', 1)).toContain('another program deleted it');
    expect(await parameters()).toEqual({ B: '2', C: '3', KEY: 'k3y' });
  });

  test('the policy leave keeps plain objects, which are not imported, and never keeps a secret', async () => {
    await createShop();
    await settled('mirror create m --scope / SSM --withdrawal leave');
    await settled('mirror update m --variables secret');
    await cli('set shop A=new --wait mirrored');
    expect(await parameters()).toEqual({ A: '1', B: '2', C: '3', KEY: 'k3y' });
    expect(await cli('cloud sync check', 1)).toContain('A only-in-store');
    expect(await cli('cloud sync pull --mirrors m --yes --overwrite')).toContain('has A, which the mirror does not deliver');
    await settled('mirror update m --variables plain');
    expect(await parameters()).toEqual({ A: 'new', B: '2', C: '3' });
  });

  test('a narrower choice releases adopted objects, and a mark deletes one', async () => {
    await store.putParameter(`/${namespace}/shop/KEY`, 'k3y');
    const untouched = await store.inspect(`/${namespace}`);
    await store.putParameter(`/${namespace}/shop/A`, '1', 'String');
    await cli('cloud adopt m SSM --yes');
    expect(await settled('mirror update m --variables plain')).toMatch(
      /1 to release, 0 to delete.*An adopted object keeps its secret/s,
    );
    await cli('cloud sync check');
    expect(await cli('cloud adopt m SSM --yes', 1)).toContain('must be all for the adoption of a whole store');
    await cli('mark shop A --secret --yes --wait mirrored');
    expect(await store.inspect(`/${namespace}`)).toEqual(untouched);
  });

  test('a mark deletes adopted objects without the brake, also if the history is compacted during a pause', async () => {
    for (const name of ['A', 'B', 'C']) await store.putParameter(`/${namespace}/shop/${name}`, '1', 'String');
    await cli('cloud adopt m SSM --yes');
    await settled('mirror update m --variables plain --delete-brake 0');
    await cli('mirror pause m');
    await cli('mark shop A B --secret --yes');
    const { revision } = JSON.parse(await cli('set shop C=2 -o json'));
    await cli(`cluster compact ${revision} --yes`);
    await settled('mirror resume m');
    expect(await parameters()).toEqual({ C: '2' });
  });

  test('a scan at the interval of the mirror imports plain values, and no secret', async () => {
    await createShop();
    await settled('mirror create files --scope / FILES --variables plain --drift import');
    await cli('mirror update files --scan-interval 1s');
    writeFileSync(pathOf('shop'), JSON.stringify({ A: 'imported', B: '2', C: '3' }));
    await until(async () => (await cli('get shop')).includes('imported'), 60_000);
    await cli('mirror wait');

    writeFileSync(pathOf('shop'), JSON.stringify({ A: 'imported', B: '2', C: '3', KEY: 'guess' }));
    await until(async () => (await cli('mirror status files')).includes('the target has KEY'), 60_000);
    expect(await cli('get shop --reveal')).toContain('k3y');
    await cli('cloud sync push shop --mirrors files --overwrite');
    expect(file('shop')).toEqual({ A: 'imported', B: '2', C: '3' });
  });

  test('a manifest sets both options, and keeps them if it omits them', async () => {
    const apply = (fields: object): Promise<string> => {
      const spec = { scope: '/', target: { provider: 'file', directory: join(folder, namespace) }, ...fields };
      const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'm' }, spec });
      return cli('apply -f -', 0, { stdin });
    };
    await apply({ variables: 'plain', scanIntervalMs: 21_600_000 });
    await apply({ drift: 'report' });
    expect(await definition()).toMatchObject({ variables: 'plain', scanIntervalMs: 21_600_000, drift: 'report' });
    expect(await cli('mirror list')).toContain('plain delete report 50 % 6h');
    expect(await apply({ variables: 'all', scanIntervalMs: 0 })).toMatch(/plain → all.*21600000 → default/s);
    expect(Object.keys(await definition())).not.toContain('scanIntervalMs');
  });

  test.each([
    ['MANAGER --variables plain', 'must be all or secret for aws-secrets-manager'],
    ['--aws-lambda --variables plain', 'use --secrets-from'],
    ['SSM --layout blob --unfit-values skip --variables plain', 'a skipped object could keep a secret'],
    ['--azure-app-configuration --store shop-store --variables secret', 'accepts no secrets'],
    ['--kubernetes --kube-context c --kube-namespace n --object config-map --variables secret', 'accepts no secrets'],
    ['SSM --scan-interval 8d', 'must be from 1s to 7d'],
    ['SSM --scan-interval 500ms', 'must be from 1s to 7d'],
    ['--azure-key-vault --vault shop-vault --version-validity 1d --scan-interval 4h', 'must be at most 3h'],
    ['--kubernetes --kube-context c --kube-namespace n --restart-workloads --variables plain', 'only with --on-failure leave'],
  ])('a mirror with %s is refused', async (flags, problem) => {
    expect(await cli(`mirror create m --scope / ${flags} --dry-run`, 1)).toContain(problem);
  });

  test('a mirror to workloads cannot take its secrets from a mirror of plain variables', async () => {
    await cli('mirror create m --scope / SSM --variables plain');
    expect(await cli('mirror create tasks --scope / --aws-ecs --cluster c --secrets-from m', 1)).toContain(
      'delivers only plain variables',
    );
    await cli('mirror update m --variables all');
    await cli('mirror create tasks --scope / --aws-ecs --cluster c --secrets-from m');
    expect(await cli('mirror update m --variables plain', 1)).toContain('has --secrets-from m');
  });
});
