import { utimesSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';

import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import type { Program } from '../../kit/program.ts';
import { cliCommand, User } from '../../kit/user.ts';
import { fakeSlack, Receiver, signingSecret, standardWebhook, type WebhookEvent } from './receivers.ts';

const chat: typeof standardWebhook = (body, headers) => ({ id: '', type: 'chat', data: fakeSlack(body, headers) });

export interface NotifierOptions {
  /** The receiver is a fake of Slack, and `lines` has its text. */
  readonly isChat?: boolean;
  /** For a test of signals, the lock or an earlier build. By default, the command runs in the process of the test. */
  readonly isProcess?: boolean;
}

type Run = Pick<Program, 'output' | 'exited' | 'stop'>;

function runHere(user: User, words: readonly string[]): Run {
  const interruption = new AbortController();
  let output = '';
  const options = { interrupted: interruption.signal, onMessage: (text: string) => (output = text) };
  const exited = user.attempt(words, options).then((result) => {
    ({ output } = result);
    return result.exitCode;
  });
  return stoppedAtEnd({
    get output() {
      return output;
    },
    exited,
    stop: () => (interruption.abort(), exited),
  });
}

/** `env-cli notify payments/`, with its files and its receiver. It ends with the running test. */
export class Notifier {
  readonly #folder = useFolder();
  readonly stateFile: string = join(this.#folder, 'notify.json');
  readonly receiver: Receiver<WebhookEvent>;
  /** The program of the next process. */
  program: string = cliCommand[1]!;
  readonly #options: NotifierOptions;
  readonly #user: User;
  #run: Run | null = null;

  /** `env` selects the cluster and the identity. */
  static async create(env: Readonly<Record<string, string>>, options: NotifierOptions = {}): Promise<Notifier> {
    return new Notifier(closedAtEnd(await Receiver.start(options.isChat ? chat : standardWebhook)), new User({ env }), options);
  }

  private constructor(receiver: Receiver<WebhookEvent>, user: User, options: NotifierOptions) {
    this.receiver = receiver;
    this.#options = options;
    this.#user = user;
  }

  /** The output of the last run. */
  get log(): string {
    return this.#run?.output ?? '';
  }

  get exited(): Promise<number> {
    return this.#run!.exited;
  }

  spawn(...flags: readonly string[]): void {
    const { isChat, isProcess } = this.#options;
    const secretFile = writeIn(this.#folder, 'secret.txt', signingSecret);
    const format = isChat ? ['--format=slack'] : ['--format=webhook', `--secret-file=${secretFile}`];
    const files = [
      `--url-file=${writeIn(this.#folder, 'hook.txt', this.receiver.url)}`,
      ...(flags.some((flag) => flag.startsWith('--state=')) ? [] : [`--state=${this.stateFile}`]),
    ];
    const words = ['notify', 'payments/', ...format, ...files, '--probe-listen=127.0.0.1:0', ...flags];
    this.#run = isProcess ? this.#user.start([process.execPath, this.program, ...words]) : runHere(this.#user, words);
  }

  async start(...flags: readonly string[]): Promise<void> {
    this.spawn(...flags);
    await this.until(() => this.log.includes('notify: ready\n'));
  }

  stop(signal?: NodeJS.Signals): Promise<number> {
    return this.#run!.stop(signal);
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
    return until<T>(look).catch((cause: unknown) => {
      throw new Error(`${this.log}\n${this.receiver.raw.slice(-4_000)}`, { cause });
    });
  }
}
