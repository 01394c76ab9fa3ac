import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type Client, connect, type TlsOptions } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';

import type { EnvironmentObject } from '../../../../apps/operator/src/environments/environment-object.ts';
import { runProgram } from '../../../kit/program.ts';
import { LocalCluster } from '../../../support/cluster.ts';
import type { Condition } from '../support/objects.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { TestCluster, type TestClusterOptions } from '../support/test-cluster.ts';

const callsAtOnce = 16;

/** Runs `work` for the numbers below `count`. */
export async function forEachNumber(count: number, work: (at: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: callsAtOnce }, worker));
}

/** A control plane, and a cluster of one member as the external Store `env-cli/main`. The fields exist after `start`. */
export class DeliverySetup {
  kube!: TestCluster;
  members!: LocalCluster;
  /** Has the certificate of `alice`. */
  client!: Client;
  /** All operators so far, including stopped ones. */
  readonly operators: OperatorProcess[] = [];
  #folder = '';

  /** Starts no operator. */
  async start(options: TestClusterOptions = {}): Promise<void> {
    this.#folder = mkdtempSync(join(tmpdir(), 'env-cli-delivery-'));
    const started = await Promise.allSettled([this.#startKubernetes(options), this.#startMember()]);
    for (const result of started) if (result.status === 'rejected') throw result.reason;
    const { caFile, certFile, keyFile } = this.#tlsOf('user-operator');
    const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => readFileSync(file, 'utf8'));
    await this.apply('Secret', 'env-cli/external', { stringData: { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } });
    await this.apply('Store', 'env-cli/main', {
      spec: { external: { endpoint: this.members.addresses, tlsSecretName: 'external' } },
    });
  }

  async stop(): Promise<void> {
    await this.client?.close();
    await Promise.all([this.kube?.stop(), this.members?.close()]);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async startOperator(args: readonly string[] = []): Promise<OperatorProcess> {
    this.operators.push(await this.kube.startOperator(['--log-level=debug', ...args]));
    return this.operator;
  }

  get operator(): OperatorProcess {
    return this.operators.at(-1)!;
  }

  /** Puts a new, empty cluster at the same address. */
  async replaceCluster(): Promise<void> {
    await this.client.close();
    await this.members.end(1);
    rmSync(this.members.member(1).dataDir, { recursive: true });
    await this.#connect();
  }

  async apply(kind: string, key: string, fields: object = {}): Promise<void> {
    const [namespace = '', name = ''] = key.split('/');
    await this.kube.apply({ kind, metadata: { namespace, name }, ...fields });
  }

  /** Applies an `Environment` object and waits for a condition. */
  async object(key: string, spec: EnvironmentObject['spec'] = {}, condition = 'Ready'): Promise<Condition> {
    await this.apply('Environment', key, { spec });
    return await this.condition(key, condition);
  }

  async condition(key: string, condition: string): Promise<Condition> {
    return await this.kube.condition('Environment', key, condition);
  }

  async set(environment: string, variables: Parameters<Client['environments']['set']>[1]): Promise<void> {
    await this.client.environments.set(environment, variables, { createIfAbsent: true });
  }

  async names(prefix: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of this.client.environments.list({ prefix, namesOnly: true })) names.push(name);
    return names;
  }

  /** Waits until a key of a Secret has a value. */
  async delivered(secret: string, key: string, value: string | undefined): Promise<void> {
    await eventually(`${key} in ${secret}`, async () => (await this.kube.secret(secret))![key] === value);
  }

  /** Waits until the newest operator has completed `count` turns in a queue, and the queue is empty. */
  async drained(queue: string, count: number, waitMsMax?: number): Promise<void> {
    const look = async (): Promise<boolean> =>
      (await this.operator.metric('env_cli_operator_reconciles_total', { queue, result: 'done' })) >= count &&
      (await this.operator.metric('env_cli_operator_queued', { queue })) === 0;
    await eventually(`the end of the queue ${queue}`, look, waitMsMax);
  }

  /** Waits until the newest operator has found `count` objects ready, and has no further work on objects. */
  async synchronized(count: number, waitMsMax?: number): Promise<void> {
    await eventually(
      `${count} ready objects`,
      async () => (await this.operator.metric('env_cli_operator_environments', { phase: 'Running' })) >= count,
      waitMsMax,
    );
    await this.drained('environments', count, waitMsMax);
  }

  /** Changes with each write to an object of these kinds. */
  async versions(namespace: string, ...kinds: readonly string[]): Promise<string[]> {
    const lists = await Promise.all(kinds.map((kind) => this.kube.list(kind, namespace)));
    return lists.flat().map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`);
  }

  /** Runs `env-cli` as `alice`. */
  async cli(command: string, input = ''): Promise<string> {
    const { caFile, certFile, keyFile } = this.#tlsOf('user-alice');
    return await this.#run(
      ['--endpoint', this.members.addresses, '--ca', caFile, '--cert', certFile, '--key', keyFile, ...command.split(' ')],
      input,
    );
  }

  async #startKubernetes(options: TestClusterOptions): Promise<void> {
    this.kube = await TestCluster.start(options);
    await this.kube.installDefinitions();
  }

  async #startMember(): Promise<void> {
    await this.#run(['certs', 'create', join(this.#folder, 'certs'), '--host', '127.0.0.1', '--user', 'alice']);
    await this.#run(['certs', 'user', 'operator', '--directory', join(this.#folder, 'certs')]);
    const { caFile, certFile, keyFile } = this.#tlsOf('member-1');
    this.members = await LocalCluster.create({
      memberCount: 1,
      flags: ['--tls-ca', caFile, '--tls-cert', certFile, '--tls-key', keyFile],
    });
    await this.#connect();
  }

  async #connect(): Promise<void> {
    this.members.startMember(1);
    this.client = await connect(this.members.addresses, { tls: this.#tlsOf('user-alice'), lazy: true, timeoutMs: 60_000 });
    await eventually('the start of the member', () => this.client.environments.sealingKey());
  }

  async #run(args: readonly string[], stdin = ''): Promise<string> {
    return (await runProgram([process.execPath, 'apps/cli/bin/env-cli.js', ...args], { env: { HOME: this.#folder }, stdin }))
      .stdout;
  }

  #tlsOf(name: string): Required<TlsOptions> {
    const file = (base: string): string => join(this.#folder, 'certs', `${base}.pem`);
    return { caFile: file('ca'), certFile: file(name), keyFile: file(`${name}-key`) };
  }
}
