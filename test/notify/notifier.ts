import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';

import { cliProgram, waitMs } from '../agent/guarded-cluster.ts';
import { fakeSlack, Receiver, signingSecret, standardWebhook, type WebhookEvent } from './receivers.ts';

const chat: typeof standardWebhook = (body, headers) => ({ id: '', type: 'chat', data: fakeSlack(body, headers) });

/** `env-cli notify payments/` as a process, with its files and its receiver. */
export class Notifier {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'env-cli-notify-'));
  readonly stateFile: string = join(this.folder, 'notify.json');
  readonly receiver: Receiver<WebhookEvent>;
  /** The output of the last process. */
  log = '';
  exited: Promise<number | null> = Promise.resolve(null);
  /** The program of the next process. */
  program: string = cliProgram;
  readonly #isChat: boolean;
  readonly #env: Readonly<Record<string, string>>;
  #process: ChildProcess | null = null;

  /** `env` selects the cluster and the identity. With `isChat`, the receiver is a fake of Slack, and `lines` has its text. */
  static async create(env: Readonly<Record<string, string>>, { isChat = false } = {}): Promise<Notifier> {
    return new Notifier(await Receiver.start(isChat ? chat : standardWebhook), env, isChat);
  }

  private constructor(receiver: Receiver<WebhookEvent>, env: Readonly<Record<string, string>>, isChat: boolean) {
    this.receiver = receiver;
    this.#isChat = isChat;
    this.#env = env;
    writeFileSync(join(this.folder, 'hook.txt'), receiver.url);
    writeFileSync(join(this.folder, 'secret.txt'), signingSecret);
  }

  spawn(...flags: readonly string[]): void {
    const format = this.#isChat ? ['--format=slack'] : ['--format=webhook', '--secret-file=secret.txt'];
    const files = ['--url-file=hook.txt', '--state=notify.json'];
    const args = [this.program, 'notify', 'payments/', ...format, ...files, '--probe-listen=127.0.0.1:0', ...flags];
    const env = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...this.#env };
    const child = spawn(process.execPath, args, { cwd: this.folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.log = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    this.#process = child;
    this.exited = new Promise((done) => child.once('close', done));
  }

  async start(...flags: readonly string[]): Promise<void> {
    this.spawn(...flags);
    await this.until(() => this.log.includes('notify: ready\n'));
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.#process?.kill(signal);
    return await this.exited;
  }

  /** Spares the next process the 10 seconds after which the lock of a killed one counts as abandoned. */
  ageLock(): void {
    utimesSync(`${this.stateFile}.lock`, 0, 0);
  }

  /** The body of `/readyz`. */
  async readiness(): Promise<string> {
    return await (await fetch(`${/probes on (\S+)/.exec(this.log)![1]}/readyz`)).text();
  }

  /** Waits for a line of the chat, and returns all lines. */
  lines(awaited: string): Promise<string[]> {
    return this.until(() => {
      const lines = this.receiver.accepted.flatMap(({ data }) => String(data['shown']).split('\n'));
      return lines.some((line) => line.includes(awaited)) && lines;
    });
  }

  /** The accepted events of a type. */
  events(type: string): WebhookEvent[] {
    return this.receiver.accepted.filter((event) => event.type === type);
  }

  /** Waits for an accepted event with these fields. */
  event(type: string, fields: Readonly<Record<string, unknown>> = {}): Promise<WebhookEvent> {
    const matches = ({ data }: WebhookEvent): boolean => Object.entries(fields).every(([name, value]) => data[name] === value);
    return this.until(() => this.events(type).find(matches));
  }

  until<T>(look: () => T | false | undefined | Promise<T | false>): Promise<T> {
    return until<T>(look, waitMs).catch((cause: unknown) => {
      throw new Error(`${this.log}\n${this.receiver.raw.slice(-4_000)}`, { cause });
    });
  }

  async close(): Promise<void> {
    await this.stop('SIGKILL');
    await this.receiver.close();
    rmSync(this.folder, { recursive: true });
  }
}
