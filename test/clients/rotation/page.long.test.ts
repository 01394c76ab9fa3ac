import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { describeKubernetes } from '../../operator/kubernetes/support/requirements.ts';
import { TestCluster } from '../../operator/kubernetes/support/test-cluster.ts';
import { GlobalPrefix } from '../../manual/readme/global-prefix.ts';
import { installMsMax, userEnv } from '../../manual/readme/installation.ts';
import { type Server, useServer } from '../../operations/standalone/server.ts';
import { describeWhere } from '../../support/capability.ts';
import { type PackageKind, packedFile } from '../../support/packed.ts';
import { comparable } from '../../support/page-blocks.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { blockWith, outputOfBlockWith } from './page.ts';
import { generatedPassword } from './rotation.ts';

describeWhere('docs/security/rotation.md', postgresMissing(15), () => {
  let member: Server;
  let server: PostgresServer;
  beforeAll(() => packedFile('full'), installMsMax);
  beforeEach(async () => {
    member = await useServer();
    server = closedAtEnd(new PostgresServer());
    await server.start(15);
  });

  /** Installs a package, logs in, and runs step 2. Returns the shell of the administrator. Only the address of the database differs. */
  async function setUp(
    name: PackageKind,
  ): Promise<{ readonly home: string; readonly shell: (lines: string) => Promise<string> }> {
    const user = new GlobalPrefix(useFolder(), userEnv(process.execPath));
    user.install(await packedFile(name));
    const local = (text: string): string => text.replaceAll('db.internal', '127.0.0.1').replace('5432', String(server.port));
    writeFileSync(join(user.home, 'db-ca.pem'), server.ca);
    writeFileSync(join(user.home, 'rotation.yaml'), local(blockWith('every: 30d')));
    const env = {
      ...user.env,
      PATH: `${user.env['PATH']}:${server.bin}`,
      PGPORT: String(server.port),
    };
    const shell = async (lines: string): Promise<string> =>
      (await runProgram(['bash', '-eo', 'pipefail', '-c', local(lines)], { cwd: user.home, env })).output;
    const { stdout: link } = await member.run('invite', 'alice', '--admin');
    await shell(`env-cli login '${link.trim()}' --yes --ca '${member.proxy.caFile}'`);
    await shell(blockWith('--print-setup') + blockWith('--exempt'));
    return { home: user.home, shell };
  }

  test.each(['full', 'slim'] as const)(
    'the installed %s package rotates a protected environment on one server',
    async (name) => {
      const { home, shell } = await setUp(name);
      const first = await shell(`exec 2>&1; ${blockWith('session_user')}`);
      expect(first).toMatch(/session_user\s+-+\s+payments_a\b[^]*idle, generation 1, user payments_a\nNext rotation/);
      for (const line of ['env-cli set payments/db POOL_SIZE=1', blockWith('rotation.yaml --now').trim()])
        expect(await shell(`${line} 2>&1 || true`)).toContain('is protected');
      expect(await shell('env-cli invite service:default/payments/rotator || true')).toMatch(
        /^env-cli: .*rotator': must consist of/,
      );
      const leak = await shell(`exec 2>&1; ENV_CLI_CONNECTION_FILE=connection ${blockWith('rotation.yaml --now')}`);
      expect([first, leak].map(comparable)).toEqual(['session_user', 'rotation.yaml --now'].map(outputOfBlockWith));
      expect(leak).toContain('Disabled the login of payments_a, and ended its connections.');
      expect(await shell(blockWith('session_user'))).toMatch(/session_user\s+-+\s+payments_b\b/);
      // The command of the unit finds a global installation. test/operations/machines runs it under systemd.
      const start = /^ExecStart=([^]*?')$/m.exec(readFileSync('deploy/env-cli-rotate@.service', 'utf8'))![1]!;
      const ofUnit = start
        .replaceAll('\\\n', '')
        .replaceAll('%d', home)
        .replaceAll('$$', '$')
        .replaceAll('/opt/', `${home}/opt/`);
      expect(await shell(ofUnit)).toContain('idle, generation 2');
      const logs = first + leak + server.log + member.program.output;
      expect([generatedPassword.test(logs), logs.includes(readFileSync(join(home, 'db-password'), 'utf8').trim())]).toEqual([
        false,
        false,
      ]);
    },
    installMsMax,
  );

  describeKubernetes('the CronJob', { nodes: true }, () => {
    test(
      'a job of the CronJob publishes a password from a restricted pod',
      async () => {
        const { home } = await setUp('slim');
        const kubernetes = stoppedAtEnd(await TestCluster.start({ nodes: 1, controllers: ['job-controller'] }));
        await kubernetes.createNamespace('payments', { 'pod-security.kubernetes.io/enforce': 'restricted' });
        writeFileSync(join(home, 'rotate-cronjob.yaml'), readFileSync('deploy/rotate-cronjob.yaml'));
        for (const line of [
          ...blockWith('kubectl').trim().split('\n'),
          'kubectl create job -n payments now --from=cronjob/rotate-db',
        ])
          await kubernetes.run(
            'kubectl',
            line
              .replaceAll(/(?<=file=|,|-f )/g, `${home}/`)
              .split(' ')
              .slice(1),
          );
        await eventually(
          'the job has published',
          () => {
            expect(kubernetes.kubelet.logs('payments/now')).toContain('idle, generation 1, user payments_a');
            return true;
          },
          120_000,
        );
      },
      installMsMax,
    );
  });
});
