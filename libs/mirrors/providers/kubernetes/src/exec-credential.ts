import { execFile } from 'node:child_process';
import { resolve } from 'node:path';

import { TargetError } from '@env-cli/outbox';

import type { ClusterIdentity } from './cluster-access.ts';
import type { MemberEnvironment } from './member-environment.ts';

/** The field `exec` of a user in a kubeconfig file, as `aws eks`, `gke-gcloud-auth-plugin` and `kubelogin` use it. */
export interface ExecPlugin {
  readonly apiVersion?: string;
  readonly command?: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  /** Whether the program receives the address and the CA of the cluster. */
  readonly provideClusterInfo?: boolean;
}

/** The cluster, as a program receives it. */
export type ClusterInfo = Readonly<Record<'server' | 'tls-server-name' | 'certificate-authority-data', string>>;

/** The output of a plugin (client.authentication.k8s.io). */
interface ExecStatus {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** New credentials are requested this long before the old ones expire. */
const renewBeforeMs = 60_000;

/** Credentials from a program. They are kept until they expire or the server rejects them. */
export class ExecCredential {
  readonly #plugin: ExecPlugin;
  readonly #env: MemberEnvironment;
  readonly #folder: string;
  readonly #cluster: ClusterInfo;
  #found: Promise<ExecStatus> | null = null;

  /** `folder` is that of the kubeconfig file. */
  constructor(plugin: ExecPlugin, env: MemberEnvironment, folder: string, cluster: ClusterInfo) {
    this.#plugin = plugin;
    this.#env = env;
    this.#folder = folder;
    this.#cluster = cluster;
  }

  async identity(signal: AbortSignal): Promise<ClusterIdentity> {
    let status = await this.#status(signal);
    if (status.expirationTimestamp !== undefined && Date.parse(status.expirationTimestamp) - Date.now() < renewBeforeMs) {
      this.forget();
      status = await this.#status(signal);
    }
    const { token, clientCertificateData, clientKeyData } = status;
    return {
      ...(token === undefined ? {} : { token }),
      ...(clientCertificateData === undefined ? {} : { cert: clientCertificateData }),
      ...(clientKeyData === undefined ? {} : { key: clientKeyData }),
    };
  }

  /** Always returns true: the next call runs the program again. */
  forget(): boolean {
    this.#found = null;
    return true;
  }

  #status(signal: AbortSignal): Promise<ExecStatus> {
    this.#found ??= this.#run(signal).catch((error: unknown) => {
      this.#found = null;
      throw error;
    });
    return this.#found;
  }

  #run(signal: AbortSignal): Promise<ExecStatus> {
    const { command = '', args, env, apiVersion = 'client.authentication.k8s.io/v1' } = this.#plugin;
    const cluster = this.#plugin.provideClusterInfo === true ? { cluster: this.#cluster } : {};
    const info = { apiVersion, kind: 'ExecCredential', spec: { interactive: false, ...cluster } };
    const variables = Object.fromEntries((env ?? []).map(({ name, value }) => [name, value]));
    const options = { env: { ...this.#env, ...variables, KUBERNETES_EXEC_INFO: JSON.stringify(info) }, signal };
    // A path is relative to the kubeconfig file. A name without `/` is searched in PATH.
    const program = command.includes('/') ? resolve(this.#folder, command) : command;
    const failed = (problem: string) =>
      new TargetError('unavailable', `the program ${command} of the kubeconfig file ${problem}`);
    return new Promise((done, reject) => {
      execFile(program, args ?? [], options, (error, output) => {
        if (error !== null)
          return reject(failed(`failed (${error.code ?? 'it was stopped'}): run it on the machine of the member`));
        try {
          const { status } = JSON.parse(output) as { readonly status?: ExecStatus };
          if (status !== undefined) return done(status);
        } catch {
          // The output can contain a token, so the error does not quote it.
        }
        return reject(failed('printed no ExecCredential'));
      });
    });
  }
}
