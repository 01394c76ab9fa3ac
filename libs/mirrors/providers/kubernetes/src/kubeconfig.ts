import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';

import { TargetError } from '@env-cli/outbox';
import { shownPath } from '@env-cli/support';
import { parse } from 'yaml';

import { type ClusterAccess, type ClusterIdentity, fileText } from './cluster-access.ts';
import { ExecCredential, type ExecPlugin } from './exec-credential.ts';
import type { MemberEnvironment } from './member-environment.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Fields of an entry, and the folder of its file, to which its paths are relative. */
interface Entry {
  readonly fields: Fields;
  readonly folder: string;
}

/**
 * The access that a context of the kubeconfig files describes. As for kubectl, `KUBECONFIG` can name several files, missing ones are skipped, and
 * the first entry with a name counts. The files are read once: a new token in them needs `tokenFile` or `exec`, or a restart of the member.
 */
export function kubeconfigAccess(context: string, env: MemberEnvironment): ClusterAccess {
  const paths = (env['KUBECONFIG'] || join(env['HOME'] ?? homedir(), '.kube', 'config'))
    .split(delimiter)
    .filter((path) => path !== '');
  const files = paths
    .filter((path) => existsSync(path))
    .map((path) => ({ fields: documentOf(path), folder: dirname(resolve(path)) }));
  if (files.length === 0) {
    // The variable can contain the file itself, whose colons have divided it.
    const shown = paths.every((path) => shownPath(path) === path) ? paths.join(', ') : '***';
    throw new TargetError('unavailable', `the kubeconfig file ${shown} of the member cannot be read: check KUBECONFIG`);
  }
  const find = (list: string, name: unknown, part: string): Entry => {
    for (const { fields, folder } of files) {
      const entries = Array.isArray(fields[list]) ? (fields[list] as (Fields | null)[]) : [];
      const found = entries.find((entry) => entry?.['name'] === name)?.[part];
      if (typeof found === 'object' && found !== null) return { fields: found as Fields, folder };
    }
    throw invalid(`has no ${part} ${String(name)}`);
  };
  const { fields: chosen } = find('contexts', context, 'context');
  const cluster = find('clusters', chosen['cluster'], 'cluster');
  const user = find('users', chosen['user'], 'user');

  const server = textOf(cluster.fields, 'server').replace(/\/$/, '');
  if (!server.startsWith('https://') || !URL.canParse(server))
    throw invalid(`must name an https:// server for the context ${context}`);
  if (cluster.fields['insecure-skip-tls-verify'] === true) {
    throw invalid(
      'has insecure-skip-tls-verify, and a mirror sends secrets only to a verified server: set certificate-authority',
    );
  }
  checkCredentials(user.fields);
  const plugin = user.fields['exec'] as ExecPlugin | undefined;
  const serverName = textOf(cluster.fields, 'tls-server-name');
  const info = {
    server,
    'tls-server-name': serverName,
    'certificate-authority-data': Buffer.from(contentOf(cluster, 'certificate-authority')).toString('base64'),
  };
  const exec = plugin === undefined ? null : new ExecCredential(plugin, env, user.folder, info);
  const read = (): ClusterIdentity =>
    given({
      ca: contentOf(cluster, 'certificate-authority'),
      cert: contentOf(user, 'client-certificate'),
      key: contentOf(user, 'client-key'),
      token: textOf(user.fields, 'tokenFile') === '' ? textOf(user.fields, 'token') : fileAt(user, 'tokenFile').trim(),
    });
  return {
    server,
    serverName,
    proxyEnv: env,
    impersonation: impersonationOf(user.fields),
    identity: async (signal) => ({ ...read(), ...(await exec?.identity(signal)) }),
    renew: () => exec?.forget() ?? false,
  };
}

function documentOf(path: string): Fields {
  let document: unknown;
  try {
    document = parse(fileText(path));
  } catch (error) {
    if (error instanceof TargetError) throw error;
    throw invalid(`${path} is not valid YAML`);
  }
  if (typeof document !== 'object') throw invalid(`${path} is not a mapping`);
  return (document ?? {}) as Fields;
}

/** Without this check, the mirror would call the server anonymously. */
function checkCredentials(user: Fields): void {
  const has = (field: string): boolean => Boolean(user[field]);
  const unsupported = ['auth-provider', 'username'].find(has);
  if (unsupported === undefined || ['token', 'tokenFile', 'exec', 'client-certificate', 'client-certificate-data'].some(has))
    return;
  throw invalid(`has a user with ${unsupported}, which mirrors do not support: use exec, a token or a client certificate`);
}

function impersonationOf(user: Fields): Readonly<Record<string, string[]>> {
  const extras = Object.entries(user['as-user-extra'] ?? {});
  const headers: readonly (readonly [string, unknown])[] = [
    ['impersonate-user', user['as']],
    ['impersonate-uid', user['as-uid']],
    ['impersonate-group', user['as-groups']],
    ...extras.map(([name, values]) => [`impersonate-extra-${encodeURIComponent(name)}`, values] as const),
  ];
  return Object.fromEntries(
    headers.filter(([, values]) => Boolean(values)).map(([name, values]) => [name, [values].flat().map(String)]),
  );
}

/** The content of a field that is either in the file, as Base64 with the suffix `-data`, or in another file. */
function contentOf(entry: Entry, field: string): string {
  const data = textOf(entry.fields, `${field}-data`);
  if (data !== '') return Buffer.from(data, 'base64').toString('utf8');
  return textOf(entry.fields, field) === '' ? '' : fileAt(entry, field);
}

function fileAt({ fields, folder }: Entry, field: string): string {
  return fileText(resolve(folder, textOf(fields, field)));
}

function textOf(fields: Fields, field: string): string {
  const value = fields[field];
  return typeof value === 'string' ? value : '';
}

function given(identity: Readonly<Record<keyof ClusterIdentity, string>>): ClusterIdentity {
  return Object.fromEntries(Object.entries(identity).filter(([, value]) => value !== ''));
}

function invalid(problem: string): TargetError {
  return new TargetError('refused', `the kubeconfig file of the member ${problem}`);
}
