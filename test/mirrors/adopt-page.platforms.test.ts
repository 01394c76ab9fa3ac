import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { manualPolicy } from '../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { type Cluster, useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { runProgram } from '../kit/program.ts';
import { GlobalPrefix } from '../manual/readme/global-prefix.ts';
import { installMsMax, userEnv } from '../manual/readme/installation.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';
import { packedFile } from '../support/packed.ts';

const moto = emulatorOrSkip('moto');
const blocks = [...readFileSync('docs/mirrors/adopt.md', 'utf8').matchAll(/```(?:sh|text)\n([^`]+)/g)].map(([, lines]) => lines!);

(moto === null ? describe.skip : describe)(
  'docs/mirrors/adopt.md, with the installed package and the AWS policy of the manual',
  () => {
    let cluster: Cluster;
    let account: EmulatedAccount;
    let installed: GlobalPrefix;

    async function shell(lines: string | undefined, user = 'mia'): Promise<string> {
      const env = {
        ...installed.env,
        ENV_CLI_ENDPOINT: cluster.addresses,
        ENV_CLI_CA: 'certs/ca.pem',
        ENV_CLI_CERT: `certs/user-${user}.pem`,
        ENV_CLI_KEY: `certs/user-${user}-key.pem`,
      };
      const { stdout: output } = await runProgram(['bash', '-ec', `exec 2>&1\n${lines}`], { cwd: installed.home, env });
      // A slow machine shows progress.
      return output.replaceAll(/^(?:.* per second|Working for).*\n/gm, '');
    }

    beforeAll(async () => {
      account = closedAtEnd(await startAccount(moto!, manualPolicy({ 'env-cli': 'acme' })));
      cluster = await useCluster({ access: true, env: { ...account.memberEnv, AWS_EC2_METADATA_DISABLED: 'true' } });
      installed = new GlobalPrefix(useFolder(), userEnv(process.execPath));
      installed.install(await packedFile('full'));
      cpSync(join(cluster.folder, 'certs'), join(installed.home, 'certs'), { recursive: true });
      writeFileSync(join(installed.home, 'new-key.txt'), 'second-key');
      await shell('env-cli certs user mia', 'admin');
    }, installMsMax);

    test('a maintainer of one folder adopts a store, changes it and leaves, as the page says', async () => {
      const store = new EmulatedStore(account.emulator);
      const plain = [
        'region',
        'auth/prod/2fa_issuer',
        'auth/prod/TTL',
        'shop/prod/PORT',
        'shop/prod/HOST',
        'shop/prod/QUEUE_URL',
      ];
      for (const name of plain) await store.putParameter(`/acme/${name}`, '1', 'String');
      for (const name of ['Billing/Prod/ApiKey', 'shop/prod/DB_PASSWORD']) await store.putParameter(`/acme/${name}`, 'first-key');
      await store.tagParameter('/acme/Billing/Prod/ApiKey', 'team', 'billing');
      await store.tagParameter('/acme/shop/prod/QUEUE_URL', 'aws:cloudformation:stack-name', 'queues');
      const before = await store.inspect('/acme');
      const [grant, plan, planned, adopt, create, pull, overwrite, leave, ...unused] = blocks;
      expect(unused).toEqual([]);

      await expect(shell(plan)).rejects.toThrow('mia');
      await shell(grant, 'admin');
      await shell('env-cli create acme/private A=1');
      expect(await shell(plan)).toBe(planned);
      expect(await store.inspect('/acme')).toEqual(before);

      const adopted = await shell(adopt);
      expect(adopted).toContain(`run '${overwrite!.trim()}'`);
      expect(adopted).toContain(`run '${leave!.trim()}'`);
      expect(adopted).not.toMatch(/first-key|second-key/);
      await shell(`${create}env-cli cloud sync check`);

      await store.putParameter('/acme/shop/prod/PORT', '2', 'String');
      await shell(`${pull}${overwrite}env-cli mirror wait --timeout 1m`);
      expect(await shell('env-cli export acme/shop/prod --reveal -o dotenv')).toBe('DB_PASSWORD=first-key\nHOST=1\nPORT=2\n');
      expect(await shell(`${leave!.trim()} --yes`)).toContain('Mirror params is deleted.');

      const changed = (key: string, Value: string) => ({ [key]: { ...before[key], Value, Version: 2 } });
      expect(await store.inspect('/acme')).toEqual({
        ...before,
        ...changed('/acme/Billing/Prod/ApiKey', 'second-key'),
        ...changed('/acme/shop/prod/PORT', '2'),
        '/acme/shop/staging/PORT': { Value: '8080', Version: 1, Type: 'String', TagList: [] },
      });
      expect(account.proxy.denials).toEqual([]);
    }, 300_000);

    test('a protected environment is a problem of the plan, so that nothing is adopted', async () => {
      await new EmulatedStore(account.emulator).putParameter('/acme/guarded/A', '1', 'String');
      await shell('env-cli create acme/guarded A=1 && env-cli protect acme/guarded --self-approval', 'admin');
      await expect(shell(`${blocks[1]!.trim()} --yes`)).rejects.toThrow(/acme\/guarded: it is protected[^]*Nothing was adopted/);
      expect((await cluster.client.mirrors.list()).mirrors).toEqual([]);
    });
  },
);
