import { createAuthority } from '@env-cli/certificates';
import { parseConnection } from '@env-cli/connections';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { parse } from 'yaml';

import { freePorts } from '../../../../apps/server/src/testing/free-ports.ts';
import { person } from '../../../api/http/login-cluster.ts';
import { Page } from '../../../api/http/page.ts';
import { HttpUser, type Sent } from '../../../api/http/requests.ts';
import { runProgram } from '../../../kit/program.ts';
import { OidcIssuer } from '../../../support/oidc-issuer.ts';
import { isReady } from '../support/kubelet/pod.ts';
import { manual } from '../support/manual-example.ts';
import { envCli, installRelease, tlsFiles, upgradeRelease, voterPods } from '../support/release.ts';
import { describeKubernetes } from '../support/requirements.ts';
import { TestCluster } from '../support/test-cluster.ts';
import { installGatewayApi, publishMembers, startTraefik } from './traefik.ts';

jest.setTimeout(600_000);

const host = 'env.example.com';

/** Sends the public name to a loopback address. */
class SiteUser extends HttpUser {
  override open(path: string, sent: Sent = {}): ReturnType<HttpUser['open']> {
    return super.open(path, { ...sent, headers: { ...sent.headers, host, origin: `https://${host}` } });
  }
}

describeKubernetes('a Store with its console behind Traefik', { nodes: true }, () => {
  let cluster: TestCluster;
  let issuer: OidcIssuer;
  let user: SiteUser;
  const cli = (line: string): Promise<string> => envCli(cluster, line.split(' '));
  const responds = (isWanted: (status: number) => boolean): Promise<number> =>
    eventually('the response of Traefik', async () => {
      const { status } = await user.send('/readyz');
      if (!isWanted(status)) throw new Error(`HTTP ${status}`);
      return status;
    });

  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 1 });
    await installGatewayApi(cluster);
    await installRelease(cluster, {
      ...(parse(/### A Gateway.*?```yaml\n(.*?)```/s.exec(manual)![1]!) as object),
      controller: { replicaCount: 1 },
      // The site and the issuer borrow the certificate of the member.
      store: { replicationFactor: 1, backup: { enabled: false }, tls: { hosts: [host] }, serviceAccount: { create: true } },
    });
    await cluster.condition('Store', 'env-cli/main', 'Ready');
    await cli('set shop/payments LOG_LEVEL=info --create');
    const [port] = await freePorts(1);
    const site = (await cluster.secret('env-cli/main-member-1'))!;
    await startTraefik(cluster, port!, site);
    user = new SiteUser(`https://127.0.0.1:${port!}`, { ca: site['ca.crt']! });
    await responds((status) => status === 200);
  });
  afterAll(async () => {
    issuer?.close();
    await cluster?.stop();
  });

  test('a person logs in through the Gateway of the manual, and a stream delivers a change', async () => {
    // The provider warns about each default that is meant for development.
    for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
    issuer = await OidcIssuer.start(await tlsFiles(cluster, 'member-1'), `https://${host}`);
    await cli(
      `issuer create corp --url ${issuer.url} --issuer-ca /etc/env-cli/tls/ca.crt --subject {email} --scope email --client-id console`,
    );
    await cli(`access grant ${person} consumer shop/payments`);
    let query = '';
    issuer.interceptor = async ({ res }, next) => {
      await next();
      const location = String(res.getHeader('location'));
      if (!location.startsWith(`https://${host}/ui/callback`)) return;
      query = new URL(location).search;
      res.removeHeader('location');
    };
    const page = new Page(user);
    await issuer.browse((await page.call('/login/start', { issuer: 'corp' })).json['url'] as string);
    await page.call('/login/finish', { query });
    expect(await page.principal()).toBe(person);

    let received = '';
    for await (const message of user.watch(['shop/payments'], page.headers)) {
      if (received === '') await cli('set shop/payments LOG_LEVEL=debug');
      received += JSON.stringify(message);
      if (received.includes('debug')) break;
    }
    expect(received).toContain('debug');
  });

  test('the connection of the manual lets a program read over gRPC and over HTTP', async () => {
    const line = await cli(/env-cli (token create .*?) \|/s.exec(manual)![1]!.replaceAll(/\\\s+/g, ''));
    const { stdout } = await runProgram([process.execPath, 'apps/cli/bin/env-cli.js', 'get', 'shop/payments', '--timeout=1m'], {
      env: { HOME: cluster.server.folder, ENV_CLI_CONNECTION: line, ...cluster.kubelet.names.environment },
    });
    expect(stdout).toContain('LOG_LEVEL');
    const { urls, ca, token } = parseConnection(line, 'the output');
    expect(urls).toEqual(['https://main-read.env-cli.svc:7391']);
    const headers = { authorization: `Bearer ${token}` };
    expect((await new HttpUser(urls[0]!, { ca }).send('/v1/environments/shop/payments', { headers })).text).toContain(
      'LOG_LEVEL',
    );
  });

  test('the Gateway rejects members that its CA has not signed', async () => {
    await cluster.patch('ConfigMap', 'env-cli/main-gateway-ca', { data: { 'ca.crt': (await createAuthority()).certificate } });
    expect(await responds((status) => status !== 200)).toBeGreaterThanOrEqual(500);
  });

  test('with console.plainFromProxy, the Gateway needs no CA, and the probes and helm test still pass', async () => {
    await upgradeRelease(
      cluster,
      '--set=console.plainFromProxy=true,console.trustedProxies={127.0.0.0/8}',
      '--set-json=store.options={"security.client_certificates":"required"}',
    );
    await eventually('the restart of the member', async () =>
      (await voterPods(cluster)).some((pod) => isReady(pod) && JSON.stringify(pod.spec).includes('PLAIN_FROM_PROXY')),
    );
    await cluster.condition('Store', 'env-cli/main', 'Ready');
    await publishMembers(cluster, 'http');
    await responds((status) => status === 200);
    const { urls, token } = parseConnection(await cli('token create plain --read shop/payments -o connection'), 'the output');
    expect(urls).toEqual([`https://${host}`]);
    const headers = { authorization: `Bearer ${token}` };
    expect((await user.send('/v1/environments/shop/payments', { headers })).text).toContain('LOG_LEVEL');
    expect(await cluster.run('helm4', ['test', 'env-cli', '--namespace=env-cli'])).toMatch(/Phase:\s+Succeeded/);
  });

  test('the ServiceAccount of the members survives helm uninstall, as the members do', async () => {
    await cluster.run('helm4', ['uninstall', 'env-cli', '--namespace=env-cli']);
    expect(await voterPods(cluster)).toMatchObject([{ spec: { serviceAccountName: 'env-cli-members' } }]);
    expect(await cluster.get('ServiceAccount', 'env-cli/env-cli-members')).not.toBeNull();
  });
});
