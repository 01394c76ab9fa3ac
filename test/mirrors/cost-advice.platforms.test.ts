/** Carries out each kind of advice with the commands that `cloud advise` prints, and compares the saving with its promise. */
import { execFileSync } from 'node:child_process';

import type { CostAdvice } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { manualPolicy } from '../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { User } from '../kit/user.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { type Clouds, useClouds } from './adopted-stores/clouds.ts';
import type { VendorStore } from './adopted-stores/vendor-store.ts';

const moto = emulatorOrSkip('moto');
const timeoutMs = 300_000;
const toleranceShare = 0.1;
const large = 'x'.repeat(5_000);
/** The program gets its cluster from a flag, which the printed commands must repeat. */
const terminal = new User({ stdoutIsTerminal: true, columns: 100, env: { NO_COLOR: '1' } });

/** One piece of advice. Its cases run at the same time, each in its own namespace, and in its own region or project. */
interface Trial {
  readonly namespace: string;
  readonly kind: string;
  /** The flags of a place without a mirror. */
  readonly place?: string;
  /** The monthly bill, from what the store contains or receives. */
  readonly billUsd: () => Promise<number>;
  /** Runs where the programs must change. */
  readonly changePrograms?: () => Promise<void>;
}

(moto === null ? describe.skip : describe)('advice that is carried out (moto, and our fake of Google Cloud)', () => {
  let clouds: Clouds;
  const rows: string[] = [];

  beforeAll(async () => {
    clouds = await useClouds(moto!);
    clouds.aws.proxy.policy = ['acme', 'json/acme'].flatMap((prefix) => manualPolicy({ 'env-cli': prefix, 'eu-west-1': '*' }));
  });
  afterAll(() => {
    const head = [
      '| advice | cost before | promised | `cloud cost` fell by | the bill fell by |',
      '| --- | ---: | ---: | ---: | ---: |',
    ];
    process.stdout.write(`${[...head, ...rows.toSorted()].join('\n')}\n`);
  });

  const cli = (namespace: string, line: string) =>
    terminal.run(`${line} -n ${namespace} --endpoint ${clouds.cluster.addresses} --timeout 5m`);

  /** Variables whose names start with `S` are secrets. */
  async function write(namespace: string, environment: string, values: Readonly<Record<string, string>>): Promise<void> {
    const client = await clouds.admin.client({ namespace, timeoutMs });
    const variables = Object.entries(values).map(([name, value]) => [name, { value, secret: name.startsWith('S') }]);
    await client.environments.set(environment, Object.fromEntries(variables), { createIfAbsent: true });
    await cli(namespace, 'mirror wait');
  }

  /** Returns the messages of the commands. */
  async function carryOut(title: string, { namespace, kind, place = '', billUsd, changePrograms }: Trial): Promise<string> {
    const read = async (line: string) => JSON.parse((await cli(namespace, `cloud ${line} -o json`)).stdout);
    const adviceOf = async (flags: string) =>
      ((await read(`advise ${flags}`)).advice as CostAdvice[]).find((each) => each.kind === kind);
    const before = { costUsd: (await read(`cost ${place}`)).totalUsd as number, billUsd: await billUsd() };
    const { savingUsd, subject, programsMustChange, commands } = (await adviceOf(place))!;
    const { stdout } = await cli(namespace, `cloud advise ${place}`);
    expect(stdout.split('\n').filter((line) => line.length > 100)).toEqual([]);
    const printed = stdout.split('\n\n').find((block) => block.includes(` on ${subject} (`))!;
    const steps = printed.match(/^ {4}env-cli (?:.*\\\n)*.*|Now change the programs/gm)!;
    expect([steps.length, programsMustChange]).toEqual([
      commands.length + Number(programsMustChange),
      changePrograms !== undefined,
    ]);
    let messages = '';
    for (const step of steps) {
      if (step.startsWith('Now')) await changePrograms!();
      else messages += (await shell(step.includes(' mirror delete ') ? `${step} --yes` : step)).stderr;
    }
    // `mirror delete` waits only for some seconds.
    await until(async () => !(await cli(namespace, 'mirror list')).stdout.includes('deleting'), timeoutMs);
    const savings = [before.costUsd - (await read('cost')).totalUsd, before.billUsd - (await billUsd())];
    rows.push(`| ${[title, ...[before.costUsd, savingUsd, ...savings].map((usd) => usd.toFixed(2))].join(' | ')} |`);
    for (const usd of savings) expect(Math.abs(usd / savingUsd - 1)).toBeLessThanOrEqual(toleranceShare);
    expect(await adviceOf('')).toBeUndefined();
    return messages;
  }

  const liveVersionsOf = (keys: readonly string[]) =>
    keys.flatMap((key) => clouds.google.states(key)).filter((state) => state !== 'DESTROYED');
  const googleBillOf = (store: VendorStore) => async () => 0.06 * liveVersionsOf(Object.keys(await store.inspect())).length;

  test.concurrent(
    'fewer old versions cost less, and the two newest stay',
    async () => {
      const store = clouds.open['Secret Manager']('old-versions');
      await cli('versions', `mirror create google --scope / ${store.flags} --target-prefix old --keep-versions 10`);
      await write('versions', 'shop', { SC: 'c' });
      for (const value of '12345678') await write('versions', 'shop', { SA: value, ...(value < '5' && { SB: value }) });
      const { stderr } = await cli('versions', 'mirror update google --keep-versions 2 --dry-run');
      expect(stderr).toMatch(/destroys more of its old versions[^]*Old versions to destroy: 8\./);
      await carryOut('old versions', { namespace: 'versions', kind: 'old-versions', billUsd: googleBillOf(store) });
      expect(await valuesIn(store)).toEqual({ 'old-shop--SA': '8', 'old-shop--SB': '4', 'old-shop--SC': 'c' });
      expect(clouds.google.states('old-shop--SA').slice(-3)).toEqual(['DESTROYED', 'ENABLED', 'ENABLED']);
    },
    timeoutMs,
  );

  test.concurrent(
    'a longer scan interval costs less, and the scans stop',
    async () => {
      const store = clouds.open['Secret Manager']('scan-interval');
      await cli('scans', `mirror create google --scope / ${store.flags} --target-prefix often --scan-interval 2s`);
      await write('scans', 'shop', { SA: 'a', SB: 'b', SC: 'c' });
      // The scans of this mirror show whether the other one still scans, whatever the load of the machine is.
      await cli('clock', `mirror create google --scope / ${store.flags} --target-prefix clock --scan-interval 2s`);
      await write('clock', 'shop', { SA: 'a' });
      const accessesOf = (start: string) =>
        clouds.google.calls.filter(
          ({ method, request }) => method === 'accessSecretVersion' && request.name.includes(`/${start}`),
        ).length;
      const billUsd = async () => {
        const [ticks, scans] = [accessesOf('clock-'), accessesOf('often-shop--SA')];
        await until(() => accessesOf('clock-') >= ticks + 6, timeoutMs);
        // One scan can have begun before the window.
        if (accessesOf('often-shop--SA') <= scans + 1) return 0;
        const scansPerMonth = ((365.25 / 12) * 86_400) / 2;
        return (Math.round(accessesOf('often-') / accessesOf('often-shop--SA')) * scansPerMonth * 0.03) / 10_000;
      };
      await carryOut('scan interval', { namespace: 'scans', kind: 'scan-interval', billUsd });
      expect(await valuesIn(store)).toMatchObject({ 'often-shop--SA': 'a', 'often-shop--SB': 'b', 'often-shop--SC': 'c' });
    },
    timeoutMs,
  );

  test.concurrent.each([
    ['tier, set by the mirror', 'us-east-1', '--tier advanced', 'a'],
    ['tier, after values have shrunk', 'us-east-2', '--tier auto', large],
  ])(
    'standard parameters cost less, and a large one stays: %s',
    async (title, region, tier, earlier) => {
      const store = clouds.open['Parameter Store'](region);
      await cli(region, `mirror create params --scope / ${store.flags} --target-prefix /acme/ ${tier} --scan-interval 1h`);
      await write(region, 'shop', { A: earlier, SB: earlier, SC: earlier, LARGE: large });
      await write(region, 'shop', { A: '1', SB: '2', SC: '3' });
      const before = await valuesIn(store);
      const downgrade = `mirror update params --tier auto --downgrade-tier -n ${region} --timeout 5m`;
      const declined = await clouds.admin.run(downgrade, { stdinIsTerminal: true, stdin: 'n\n', exitCode: 1 });
      expect(declined.stderr).toMatch(/deletes advanced parameters[^]*Continue\?/);
      const messages = await carryOut(title, { namespace: region, kind: 'tier', billUsd: parameterBillOf(store) });
      expect(messages).toMatch('Programs cannot read it for 30 s');
      expect(await valuesIn(store)).toEqual(before);
    },
    timeoutMs,
  );

  test.concurrent(
    'a store without a mirror is adopted, and its parameters keep all but their tier',
    async () => {
      const store = clouds.open['Parameter Store']('us-west-1');
      for (const name of ['A', 'B', 'C', 'D'])
        await store.add(`/acme/shop/prod/${name}`, name, { Tier: 'Advanced', Type: 'SecureString' });
      await store.add('/acme/shop/prod/PLAIN', 'plain', { Tier: 'Advanced' });
      await store.add('/acme/shop/prod/LARGE', large, { Tier: 'Advanced' });
      const before = await valuesIn(store);
      const place = `${store.flags} --target-prefix /acme/`;
      await carryOut('tier, without a mirror', { namespace: 'adopted', kind: 'tier', place, billUsd: parameterBillOf(store) });
      expect(await valuesIn(store)).toEqual(before);
      expect((await store.inspect())['/acme/shop/prod/PLAIN']!.properties).toMatchObject({
        Tier: 'Standard',
        Type: 'String',
        Description: 'Ask the shop team',
        TagList: expect.arrayContaining([{ Key: 'team', Value: 'shop' }]),
      });
    },
    timeoutMs,
  );

  const variables = { HOST: 'db', NOTE: 'a "b"\n', PORT: '80', REGION: 'eu', SA: 'a', SB: 'b' };

  test.concurrent.each([
    ['layout, Secrets Manager', 'eu-west-2', 'json/acme/shop/prod'],
    ['layout, Secret Manager', 'blob-layout', 'json-acme-shop-prod'],
  ])(
    'one secret for each environment costs less, and has all values: %s',
    async (title, namespace, blob) => {
      const isAws = title.includes('Secrets');
      const store = clouds.open[isAws ? 'Secrets Manager' : 'Secret Manager'](namespace);
      await cli(
        namespace,
        `mirror create vault ${store.flags} --target-prefix acme --prefix shop/ -l '!skip' --scan-interval 1d`,
      );
      await write(namespace, 'other/prod', { SA: 'not selected' });
      await write(namespace, 'shop/prod', variables);
      const changePrograms = async () => expect(Object.keys(await valuesIn(store))).toHaveLength(7);
      await carryOut(title, { namespace, kind: 'layout', billUsd: (isAws ? secretBillOf : googleBillOf)(store), changePrograms });
      expect(await valuesIn(store)).toEqual({ [blob]: JSON.stringify(variables) });
    },
    timeoutMs,
  );

  test.concurrent(
    'plain values cost less in Parameter Store, and the secrets stay',
    async () => {
      const [secrets, parameters] = [clouds.open['Secrets Manager']('eu-west-3'), clouds.open['Parameter Store']('eu-west-3')];
      await cli(
        'plain',
        `mirror create vault --scope / ${secrets.flags} --target-prefix acme --delete-brake 20 --scan-interval 1d`,
      );
      await write('plain', 'shop', variables);
      const { SA, SB, ...plain } = variables;
      const moved = Object.fromEntries(Object.entries(plain).map(([name, value]) => [`/acme/shop/${name}`, value]));
      const changePrograms = async () =>
        expect([await valuesIn(parameters), Object.keys(await valuesIn(secrets)).length]).toEqual([moved, 6]);
      const billUsd = async () => (await secretBillOf(secrets)()) + (await parameterBillOf(parameters)());
      const messages = await carryOut('plain values', { namespace: 'plain', kind: 'plain-values', billUsd, changePrograms });
      expect(messages).toContain('no longer delivers plain variables');
      expect([await valuesIn(secrets), await valuesIn(parameters)]).toEqual([{ 'acme/shop/SA': SA, 'acme/shop/SB': SB }, moved]);
      expect((await cli('plain', 'mirror list')).stdout).not.toContain('100 %');
    },
    timeoutMs,
  );
});

async function valuesIn(store: VendorStore): Promise<Record<string, string | null>> {
  return Object.fromEntries(Object.entries(await store.inspect()).map(([key, { value }]) => [key, value]));
}

function secretBillOf(store: VendorStore): () => Promise<number> {
  return async () => 0.4 * Object.keys(await store.inspect()).length;
}

function parameterBillOf(store: VendorStore): () => Promise<number> {
  return async () =>
    0.05 *
    Object.values(await store.inspect()).filter(({ properties }) => 'Tier' in properties && properties.Tier === 'Advanced')
      .length;
}

/** Runs a printed command, which a real shell splits. */
function shell(line: string) {
  const words = execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
    .split('\0')
    .slice(1, -1);
  return terminal.run(words);
}
