import { connect } from 'node:net';
import { join } from 'node:path';

import { selfSigned } from '@env-cli/http/testing';
import { until } from '@env-cli/support/testing';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { Program } from '../../kit/program.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { debianPrograms } from '../../support/debian-programs.ts';
import { blocksOf } from '../../support/page-blocks.ts';

export const proxyNames = ['Caddy', 'nginx', 'Traefik'] as const;
export type ProxyName = (typeof proxyNames)[number];

interface Site {
  readonly folder: string;
  readonly port: number;
  readonly cert: string;
  readonly key: string;
  readonly accessLog: string | undefined;
}

function installed<T extends object>(found: T | { readonly missing: string }): T {
  if ('missing' in found) throw new Error(found.missing);
  return found;
}

/**
 * Each gives the example a loopback port and a certificate, and turns off calls to the internet. Returns the command.
 * The certificate is the default one, because Java does not name `localhost` in its handshake.
 */
const commands: Readonly<Record<ProxyName, (example: string, site: Site) => string[]>> = {
  Caddy: (example, { folder, port, cert, key, accessLog }) => {
    const log = accessLog === undefined ? '' : `\n log {\n output file ${accessLog}\n }`;
    const own =
      '{\n default_sni localhost\n admin off\n auto_https off\n ocsp_stapling off\n default_bind 127.0.0.1\n servers {\n protocols h1 h2\n }\n}\n';
    const file = writeIn(
      folder,
      'Caddyfile',
      own + example.replace('env.example.com {', `localhost:${port} {\n tls ${cert} ${key}${log}`),
    );
    return [join(installed(condaPrograms('caddy=2.11.2')).bin, 'caddy'), 'run', '--config', file];
  },
  nginx: (example, { folder, port, cert, key }) => {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder}/${name};`);
    const site = example
      .replace('listen 443', `listen 127.0.0.1:${port}`)
      .replace('/etc/ssl/env.example.com.pem', cert)
      .replace('/etc/ssl/env.example.com-key.pem', key);
    const own = `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off; ${paths.join(' ')}\n${site}}`;
    const { root } = installed(debianPrograms('nginx', ['nginx']));
    return [join(root, 'usr/sbin/nginx'), '-e', 'stderr', '-c', writeIn(folder, 'nginx.conf', own)];
  },
  Traefik: (example, { folder, port, cert, key }) => {
    const certificates = `tls: { stores: { default: { defaultCertificate: { certFile: ${cert}, keyFile: ${key} } } } }\n`;
    const file = writeIn(folder, 'routes.yaml', certificates + example.replaceAll('env.example.com', 'localhost'));
    return [
      join(installed(condaPrograms('traefik=3.7.1')).bin, 'traefik'),
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      `--entryPoints.websecure.address=127.0.0.1:${port}`,
      `--providers.file.filename=${file}`,
      blocksOf('docs/operate/reverse-proxy.md', 'Traefik').at(-1)!.input.trim(),
    ];
  },
};

/** The configuration of the manual for these HTTP ports on 127.0.0.1: one, or three. */
export function exampleOf(name: ProxyName, ports: readonly number[]): string {
  const [forOne, forThree] = blocksOf('docs/operate/reverse-proxy.md', name).map(({ input }) => input);
  if (ports.length === 1) return forOne!.replaceAll(':7391', `:${ports[0]}`);
  const members = forThree!.replaceAll(/10\.0\.0\.(\d):7391/g, (_, id: string) => `127.0.0.1:${ports[Number(id) - 1]}`);
  return forOne!.replace(/^.*:7391[^]*:7391.*\n/m, members);
}

export interface RealProxy {
  readonly port: number;
  readonly caFile: string;
  /** Kills the proxy, and starts it again. It can still be loading its routes. */
  readonly restart: () => Promise<void>;
  /** Restarts the proxy with another example of the manual. */
  readonly reconfigure: (example: string) => Promise<void>;
}

interface ProxyOptions {
  /** For members that must know their public URL before the proxy starts. Defaults to a free one. */
  readonly port?: number;
  /** Only for Caddy: a file for the URL and the headers of each request. */
  readonly accessLog?: string;
}

/** Runs a proxy until the end of the running test, block or file. Its host is `localhost`. */
export async function useRealProxy(
  name: ProxyName,
  memberPorts: readonly number[],
  options: ProxyOptions = {},
): Promise<RealProxy> {
  const [folder, { cert, key }, port] = [useFolder(), selfSigned('DNS:localhost'), options.port ?? (await freePorts(1))[0]!];
  const site = {
    folder,
    port,
    accessLog: options.accessLog,
    cert: writeIn(folder, 'cert.pem', cert),
    key: writeIn(folder, 'key.pem', key),
  };
  let command = commands[name](exampleOf(name, memberPorts), site);
  let program: Program | undefined;
  atEnd(
    () => program?.kill(),
    () => program?.describe() ?? '',
  );
  const restart = async (): Promise<void> => {
    await program?.kill();
    program = new Program(command, { env: { HOME: folder }, outlivesTest: true });
    await until(() => accepts(port));
  };
  const reconfigure = (example: string): Promise<void> => {
    command = commands[name](example, site);
    return restart();
  };
  await restart();
  return { port, caFile: site.cert, restart, reconfigure };
}

function accepts(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return new Promise<boolean>((resolve) => socket.on('connect', () => resolve(true)).on('error', () => resolve(false))).finally(
    () => socket.destroy(),
  );
}
