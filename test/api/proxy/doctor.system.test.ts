import { afterEach, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { allowFailedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import type { User } from '../../kit/user.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { forwardedFor, sendPlain } from './raw-callers.ts';

forbidFailedAttempts();

const { cluster, proxy, addService } = await useProxiedCluster();
const ops = await addService('ops', 'admin');

afterEach(() => void (proxy.headers = {}));

interface Check {
  readonly id: string;
  readonly summary: string | null;
  readonly findings: readonly Record<'id' | 'state' | 'message', string>[];
}

/** The summary of the check `proxy`, or its findings. Only a process of its own reads the CAs of the system again. */
async function proxyCheckOf(user: User): Promise<string> {
  const { stdout } = await user.spawn('doctor --timeout 60s -o json', { env: { SSL_CERT_FILE: proxy.caFile } }).result();
  const { summary, findings } = (JSON.parse(stdout) as { checks: Check[] }).checks.find(({ id }) => id === 'proxy')!;
  return summary ?? findings.map(({ state, id, message }) => `${state} ${id}: ${message}`).join('\n');
}

test('doctor tries the public URL, also for an administrator at the gRPC port', async () => {
  allowFailedAttempts();
  for (const user of [ops, cluster.admin]) expect(await proxyCheckOf(user)).toBe(`${proxy.url} passes WebSockets to a member.`);
  proxy.headers = { upgrade: undefined, connection: 'close' };
  expect(await proxyCheckOf(ops)).toMatch(/^problem proxy-failed: .*does not pass WebSockets/);
  expect(await proxyCheckOf(cluster.admin)).toMatch(/^warning proxy-failed: .*does not pass WebSockets/);
});

test('doctor finds a proxy that names no client, until it does', async () => {
  proxy.headers = { 'x-forwarded-for': undefined };
  expect(await proxyCheckOf(ops)).toMatch(/^warning proxy-hides-clients: Member 1: The proxy at 127.0.0.1 names no client/);
  proxy.headers = {};
  expect(await proxyCheckOf(ops)).toContain('passes WebSockets');
});

test('a member with TLS reports an untrusted proxy, but not because of a stranger', async () => {
  const direct = await useCluster({ access: true, http: true });
  const env = { ENV_CLI_ENDPOINT: direct.origins[0]! };
  const call = async (user: User): Promise<unknown> =>
    (await user.with({ env }).client({ headers: forwardedFor('::1') })).access.whoAmI();
  await expect(call(direct.as(null))).rejects.toMatchObject({ reason: 'UNIDENTIFIED' });
  expect(await proxyCheckOf(direct.admin)).toBe('');
  await call(await direct.addService('web'));
  expect(await proxyCheckOf(direct.admin)).toMatch(/^warning proxy-untrusted: Member 1: The proxy at 127.0.0.1 is not trusted/);
});

test('a member with --insecure serves a proxy, and reports that everyone has all rights', async () => {
  const open = await useCluster({ http: true });
  const list = (headers: Record<string, string>): Promise<unknown> =>
    sendPlain(`${open.origins[0]}/envcli.v1.Environments/List`, headers, { body: '{}' });
  // The sidecar of a service mesh.
  await list({ 'x-forwarded-proto': 'http' });
  expect(await proxyCheckOf(open.admin)).toBe('');
  expect(await list(forwardedFor('203.0.113.7'))).toMatchObject({ status: 200 });
  expect(await proxyCheckOf(open.admin)).toMatch(/^problem proxy-without-tls: .*every caller has all rights/);
});
