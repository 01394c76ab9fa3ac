import { resolve } from 'node:path';

import type { LiveCacheOptions } from '@env-cli/client';
import { isLoopbackHost, shownPath } from '@env-cli/support';
import { randomFileCommand } from '@env-cli/system';

import { namesOfScope } from '../../arguments/filled-argument.ts';
import { ageMsMaxDefault, type CacheFlags, cacheOptionsOf } from '../../consuming/cache-options.ts';
import type { CodeVariableFlags } from '../../consuming/code-variable-options.ts';
import { CliError, refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../../formats/bounded-input.ts';
import { addressDefault, parseAddress, type Address } from '../../serving/address.ts';
import type { CertificateFiles } from '../../serving/site-certificate.ts';
import { environmentsOf, type FileFlags, type FileOptions, fileOptionsOf } from './file-options.ts';
import { type Reload, type ReloadFlags, reloadOf } from './reloader.ts';

export interface AgentFlags extends FileFlags, CodeVariableFlags, CacheFlags, ReloadFlags {
  readonly listen?: string | false;
  readonly listenCert?: string;
  readonly listenKey?: string;
  readonly insecure?: boolean;
  readonly passwordFile?: string;
  /** False with `--no-password`. */
  readonly password?: boolean;
  readonly probeListen?: string;
  readonly once?: boolean;
}

export interface AgentOptions {
  /** With those of the files. */
  readonly environments: readonly string[];
  readonly prefixes: readonly string[];
  /** Null: HTTP. */
  readonly certificate: CertificateFiles | null;
  readonly listen: Address | null;
  readonly probeListen: Address | null;
  readonly passwordFile: string | null;
  readonly password: string | null;
  readonly files: readonly FileOptions[];
  readonly reload: Reload | null;
  readonly codeVariables: CodeVariableFlags;
  readonly ageMsMax: number;
  readonly live: { readonly cache?: LiveCacheOptions };
}

const fileFlags = '--file, --variable-file or --template';
const confirmMsMax = 86_400_000;
const passwordLength = { min: 16, max: 1024 } as const;

/** Checks the command line, and reads the password. */
export function agentOptionsOf(names: readonly string[], flags: AgentFlags): AgentOptions {
  const { cacheKeyFile, passwordFile, probeListen, maxAge: ageMsMax = ageMsMaxDefault } = flags;
  const { listenCert: certFile, listenKey: keyFile } = flags;
  const followed = [...new Set(names)];
  const prefixes = followed.filter((name) => name.endsWith('/'));
  const files = fileOptionsOf(flags, followed);
  const listen = listenOf(flags, files.length > 0);
  const environments = [...new Set([...followed, ...files.flatMap(environmentsOf)])].filter((name) => !name.endsWith('/'));
  if (listen === null && prefixes.length > 0)
    throw usageError(`the prefix ${prefixes[0]} is served only by HTTP. Name the environments of the files, or listen on a port`);
  if ((certFile === undefined) !== (keyFile === undefined) || (certFile !== undefined && listen === null))
    throw usageError('--listen-cert and --listen-key require each other, and an address to listen on');
  if (listen === null && files.length === 0)
    throw usageError(`${flags.once === true ? '--once' : '--no-listen'} requires ${fileFlags}`);
  const reload = reloadOf(flags);
  if (reload !== null && files.length === 0) throw usageError(`a reload requires ${fileFlags}`);
  const templates = files.flatMap(({ format }) =>
    typeof format === 'string' || format.source === null ? [] : [resolve(format.source)],
  );
  const paths = [
    ...files.map(({ path }) => path),
    cacheKeyFile,
    passwordFile,
    flags.reloadPidFile,
    ...new Set([certFile, keyFile, ...templates]),
  ].flatMap((path) => (path === undefined ? [] : [resolve(path)]));
  const repeated = paths.find((path, index) => paths.indexOf(path) !== index);
  if (repeated !== undefined) throw usageError(`${repeated} is named twice. Use another path for each file`);
  const cache = cacheOptionsOf(flags);
  if (listen !== null && passwordFile === undefined && flags.password !== false)
    throw usageError(
      'every user of this machine could read the secrets at the port of the agent. Add --password-file, or --no-password if all local programs may read them, as in a pod',
    );
  return {
    environments,
    prefixes: prefixes.map(namesOfScope),
    certificate: certFile === undefined || keyFile === undefined ? null : { certFile, keyFile },
    listen,
    probeListen: probeListen === undefined ? null : parseAddress(probeListen, '--probe-listen'),
    passwordFile: passwordFile ?? null,
    password: passwordFile === undefined ? null : readPassword(passwordFile),
    files,
    codeVariables: flags,
    ageMsMax,
    reload,
    live: cache === null ? {} : { cache: { ...cache, confirmMs: confirmMsOf(ageMsMax) } },
  };
}

/** How often an unchanged cache records that it is current. Without that, it would look too old after a restart in an outage. */
function confirmMsOf(ageMsMax: number): number {
  return Math.min(confirmMsMax, ageMsMax / 10);
}

/** An agent with files has a port only if an option asks for one. */
function listenOf(flags: AgentFlags, hasFiles: boolean): Address | null {
  const { listen, once = false, passwordFile, password } = flags;
  const wantsPort = !hasFiles || passwordFile !== undefined || password === false;
  if (typeof listen !== 'string') return once || listen === false || !wantsPort ? null : addressDefault;
  if (once) throw usageError('--listen cannot be used with --once, which writes only files');
  const address = parseAddress(listen, '--listen');
  if (isLoopbackHost(address.host)) return address;
  if (passwordFile === undefined)
    throw usageError(`other machines could read the secrets at ${listen}. Add --password-file, or use --probe-listen for probes`);
  if (flags.listenCert === undefined && flags.insecure !== true)
    throw usageError(
      `at ${listen}, the password and the secrets would cross the network as plain text. Add --listen-cert and --listen-key, or --insecure if the network is encrypted`,
    );
  return address;
}

export function readPassword(path: string): string {
  let password: string;
  try {
    // This also removes a byte order mark.
    password = readFileWithin(path, inputLimits.credential).toString().trim();
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw refusedError(
      `--password-file: cannot read ${shownPath(path)} (${(error as NodeJS.ErrnoException).code}). It must be the path of a file`,
    );
  }
  const { min, max } = passwordLength;
  if (/^[!-~]+$/.test(password) && password.length >= min && password.length <= max) return password;
  throw refusedError(
    `--password-file: ${path} must contain one line of ${min} to ${max} ASCII characters without spaces, not in UTF-16. Create it with ${randomFileCommand(path, 24)}`,
  );
}
