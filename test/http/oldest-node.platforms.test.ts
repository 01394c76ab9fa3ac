import { join } from 'node:path';

import { createAuthority, issue } from '@env-cli/certificates';
import type * as httpApi from '@env-cli/http-api';
import { expect, test } from '@jest/globals';

import { Program } from '../kit/program.ts';
import { describeWhere } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';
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
});
