import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';

import { EnvCliError } from '@env-cli/client';
import type { LoginLink } from '@env-cli/connections';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { readContextFile } from '../../settings/context-files.ts';
import { readContexts } from '../../settings/contexts.ts';
import { longFlagOf } from '../../settings/global-options.ts';
import { addContext, overridingVariables } from '../../settings/new-context.ts';
import { writePrivateFile } from '../../settings/private-file.ts';
import { type Flags, readOwnSettings, usesUrl } from '../../settings/settings.ts';

const contextNameLengthMax = 60;

/** The cluster that an argument of `env-cli login` names. */
export class LoginTarget {
  readonly endpoint: string;
  readonly #invocation: Invocation;
  readonly #flags: Flags;
  /** Certificates (PEM). Empty for the CAs of the system. */
  #ca: string;
  /** Whether the CA comes from the login link, and a proxy can have a public certificate in its place. */
  readonly #canBePublic: boolean;

  /** Throws if a flag or a variable describes another cluster or identity. It connects to nothing. */
  constructor(invocation: Invocation, { endpoint, ca }: Omit<LoginLink, 'secret'>, flags: Flags) {
    const { env } = invocation.io;
    const flag = (['endpoint', 'context', 'regionContexts', 'cert', 'key', 'tokenFile'] as const).find(
      (option) => flags[option] !== undefined,
    );
    if (flag !== undefined) throw usageError(`the argument describes the connection. Omit ${longFlagOf(flag)}`);
    const isHarmless = (name: string): boolean =>
      name === 'ENV_CLI_CA' || (name === 'ENV_CLI_ENDPOINT' && env[name] === endpoint);
    const variable = overridingVariables(env).find((name) => !isHarmless(name));
    if (variable !== undefined)
      throw refusedError(`${variable} is set, and would count more than the login. Nothing was changed. Unset it`);
    this.endpoint = endpoint;
    this.#invocation = invocation;
    this.#flags = flags;
    // Contexts with the same endpoint share a login. With another CA, a stranger's server could get the place of a known one.
    const known = Object.values(readContexts(env).contexts).find((context) => context.endpoint === endpoint);
    const file = flags.ca ?? (env['ENV_CLI_CA'] || known?.ca);
    this.#ca = file === undefined ? (known === undefined ? ca : '') : readContextFile(file);
    if (file !== undefined && this.#ca === '') throw usageError(`cannot read the CA in ${shellWord(file)}. Check the path`);
    this.#canBePublic = file === undefined && this.#ca !== '' && usesUrl(endpoint);
  }

  get ca(): string {
    return this.#ca;
  }

  /** Runs `work` with settings that contain nothing of another context. After it has succeeded, a context names the cluster. */
  async use(work: (invocation: Invocation) => Promise<void>): Promise<void> {
    const folder = mkdtempSync(resolve(tmpdir(), 'env-cli-login-'));
    try {
      const caFile = resolve(folder, 'ca.pem');
      writePrivateFile(caFile, this.#ca);
      if (this.#canBePublic && !(await isTrusted(this.#invocationWith(caFile)))) this.#ca = '';
      await work(this.#invocationWith(caFile));
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
    await this.#storeContext();
  }

  #invocationWith(ca: string): Invocation {
    const { origins, timeoutMs } = this.#invocation.settings;
    const settings = readOwnSettings({ endpoint: this.endpoint, ...(this.#ca !== '' && { ca }) }, {});
    const times = origins.timeout.from === 'default' ? {} : { timeoutMs, connectTimeoutMs: timeoutMs };
    return { ...this.#invocation, settings: { ...settings, ...times } };
  }

  async #storeContext(): Promise<void> {
    const [{ io }, { endpoint }, { namespace }] = [this.#invocation, this, this.#flags];
    const { current, contexts } = readContexts(io.env);
    const names = Object.keys(contexts);
    // A certificate or a token file counts more than a login.
    const usable = names.filter(
      (each) => contexts[each]!.endpoint === endpoint && (contexts[each]!.cert ?? contexts[each]!.tokenFile) === undefined,
    );
    if (usable.includes(current ?? '')) return;
    const host = endpoint.replace(/^https:\/\//, '').replace(/(?::\d+)?(?:,.*)?$/, '');
    const base = host.replaceAll(/^[^\da-z]+|[^\w.-]/gi, '').slice(0, contextNameLengthMax) || 'cluster';
    let [name = base] = usable;
    if (usable.length === 0) {
      for (let number = 2; names.includes(name); number++) name = `${base}-${number}`;
      const options = { endpoint, ...(namespace !== undefined && { namespace }) };
      addContext(io.env, { name, options, files: this.#ca === '' ? {} : { ca: this.#ca }, isDefault: names.length === 0 });
    }
    const next = names.length === 0 ? 'It is the default.' : `To select it, run 'env-cli context use ${shellWord(name)}'.`;
    await printMessage(
      io,
      `${usable.length === 0 ? `Context ${name} was created` : `The context ${name} has this login`}. ${next}`,
    );
  }
}

async function isTrusted(invocation: Invocation): Promise<boolean> {
  try {
    return await withClient(invocation, () => Promise.resolve(true), { credentials: null });
  } catch (error) {
    if (error instanceof EnvCliError && error.failedConnections.some(({ problem }) => problem === 'tls')) return false;
    throw error;
  }
}
