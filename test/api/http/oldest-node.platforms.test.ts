import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { createAuthority, issue } from '@env-cli/certificates';
import type * as httpApi from '@env-cli/http-api';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useFolder } from '../../kit/folder.ts';
import { Program } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { HttpUser } from './requests.ts';

const node = condaPrograms('nodejs=22.19.0');
const bin = 'bin' in node ? node.bin : '';

const imported: readonly (keyof typeof httpApi)[] = ['ApiListener', 'healthRoute'];
const program = `
  import { ${imported.join()} } from '@env-cli/http-api';
  const tls = { options: { cert: process.env.CERT, key: process.env.KEY }, onReloaded() {} };
  const listener = new ApiListener({ routes: [healthRoute(() => true)], tls, publicUrl: null, trustedProxies: [], onFault: console.error });
  await listener.listen({ host: '127.0.0.1', port: 0 });
  console.log(listener.port);`;

describeWhere('the oldest Node.js that members accept', 'missing' in node ? node.missing : null, () => {
  test('on Node.js 22.19 with TLS, headers of HTTP/1.1 may have 32 KiB', async () => {
    const authority = await createAuthority();
    const { certificate, key } = await issue(authority, { memberId: 1, hosts: ['127.0.0.1'] }, 1);
    const child = new Program([join(bin, 'node'), '--conditions=@env-cli/source', '--input-type=module', '--eval', program], {
      env: { CERT: certificate, KEY: key },
    });
    const [port] = await child.waitFor(/^\d+(?=\n)/);
    const user = new HttpUser(`https://127.0.0.1:${port}`, { ca: authority.certificate });
    const statusWith = async (kiB: number): Promise<number> =>
      (await user.open('/readyz', { headers: { cookie: 'x'.repeat(kiB * 1024) } })).status;
    expect([await statusWith(31), await statusWith(32), await statusWith(1)]).toEqual([200, 431, 200]);
  });

  test('on Node.js 22.19, a standalone member refuses to start, because no command line could reach it', async () => {
    const dataDir = join(useFolder(), 'data');
    const flags = [
      '--standalone',
      `--data-dir=${dataDir}`,
      '--http-public-url=https://localhost',
      `--http-listen=127.0.0.1:${(await freePorts(1))[0]}`,
    ];
    const server = new Program([join(bin, 'node'), 'apps/server/bin/env-cli-server.js', ...flags]);
    const [outcome] = await server.waitFor(/Node\.js 22\.21, 24\.9 or newer|the member listens/);
    expect(outcome).toContain('Node.js');
    expect([await server.exited, existsSync(dataDir)]).toEqual([2, false]);
  });
});
