import { join, resolve } from 'node:path';

import { bundledMember, smallFiles } from '../../../support/cluster.ts';
import type { DockerEngine } from '../../../support/docker-engine.ts';

export interface EngineMember {
  /** The address of the HTTP API for containers with `--network host`. */
  readonly url: string;
  readonly caFile: string;
  /** Like `sh` of the engine, with the command `env-cli` of the administrator. */
  readonly asAdmin: (script: string, variables?: NodeJS.ProcessEnv) => Promise<string>;
}

/** Starts one member with TLS and access control in the private network of an engine. It ends with the engine. */
export async function startMemberIn(engine: DockerEngine): Promise<EngineMember> {
  const pem = (name: string): string => join(engine.folder, 'certs', `${name}.pem`);
  const asAdmin: EngineMember['asAdmin'] = (script, variables) =>
    engine.sh(`PATH="$PROGRAMS:$PATH"\n${script}`, {
      PROGRAMS: resolve('node_modules/.bin'),
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
      ENV_CLI_ENDPOINT: '127.0.0.1:7371',
      ENV_CLI_CA: pem('ca'),
      ENV_CLI_CERT: pem('user-admin'),
      ENV_CLI_KEY: pem('user-admin-key'),
      ...variables,
    });
  await asAdmin(
    `env-cli certs create certs --members 1
    (umask 077; head -c 32 /dev/urandom | base64 >master.key)
    env -i NODE_COMPILE_CACHE="$NODE_COMPILE_CACHE" $SIZES "$NODE" "$MEMBER" --member-id=1 --bootstrap --members=1=127.0.0.1:7381 --data-dir=member --master-key-file=master.key \\
      --listen=127.0.0.1:7371 --peer-listen=127.0.0.1:7381 --http-listen=127.0.0.1:7391 --client-certificates=optional --first-admin=admin \\
      --tls-ca=certs/ca.pem --tls-cert=certs/member-1.pem --tls-key=certs/member-1-key.pem >member.log 2>&1 &
    env-cli list --timeout 2m || { cat member.log; exit 1; }`,
    {
      NODE: process.execPath,
      MEMBER: resolve(bundledMember),
      SIZES: Object.entries(smallFiles)
        .map((pair) => pair.join('='))
        .join(' '),
    },
  );
  return { url: 'https://127.0.0.1:7391', caFile: pem('ca'), asAdmin };
}
