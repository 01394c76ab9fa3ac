import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

import type { DeviceFaults } from '../../../libs/clients/client/src/testing/device-faults.ts';
import { type FakeHistory, FakeHistoryMember } from '../../../libs/clients/client/src/testing/fake-history-member.ts';
import { type AgentKind, type Reading, SimulatedAgent } from './simulated-agent.ts';

export const steps = [
  'write',
  'write and crash',
  'restart',
  'cut',
  'silent cut',
  'copy falls behind',
  'full disk',
  'flipped bit',
  'restore',
  'restore without the token',
  'replaced member returns',
  'revoke',
  'heal',
] as const;
export type Step = (typeof steps)[number];

/** Shorter than a cut can stay unnoticed. */
const stepMs = 20_000;
const waitMs = 60_000;
const pollMs = 2;

/** One agent at a cluster with faults. Each reading is checked: no value is older than an earlier one, or than its `Age`. */
export class FaultSequence {
  readonly #kind: AgentKind;
  readonly #device: DeviceFaults;
  readonly #agent: SimulatedAgent;
  readonly #member = new FakeHistoryMember();
  /** In the order of their restores. The values of each one rise. */
  readonly #histories: FakeHistory[] = [this.#member.history];
  /** When each value stopped being the current one, in the time that the steps have added. */
  readonly #replacedAtMs = new Map<string, number>();
  readonly #shown = { http: { history: 0, value: 0 }, file: { history: 0, value: 0 } };
  #fault: 'none' | 'cut' | 'silent' | 'behind' | 'lost token' | 'replaced' = 'none';
  #writes = 0;
  #reports = 0;
  /** The last state that the agent has followed. */
  #followed = '';
  /** Whether the agent has values, and whether its next start will. */
  #hasValues = false;
  #hasCache = false;

  constructor(kind: AgentKind, device: DeviceFaults) {
    this.#kind = kind;
    this.#device = device;
    this.#agent = new SimulatedAgent(kind);
  }

  async start(): Promise<void> {
    await this.#member.connect();
    this.#write();
    await this.#agent.start(this.#member.address);
    await this.#settle();
  }

  /** `choice` is in [0, 1). */
  async take(step: Step, choice: number): Promise<void> {
    await this.#act(step, choice);
    await this.#settle();
    this.#device.pass(stepMs);
    this.#member.report();
    await this.#settle();
  }

  async close(): Promise<void> {
    this.#device.isCacheDiskFull = false;
    await this.#agent.close();
    this.#member.close();
  }

  get #history(): FakeHistory {
    return this.#histories.at(-1)!;
  }

  get #current(): string {
    return this.#history.writes.at(-1)!.value;
  }

  async #act(step: Step, choice: number): Promise<void> {
    const member = this.#member;
    switch (step) {
      case 'write':
        return this.#write();
      case 'write and crash':
        await this.#heal();
        this.#write();
        // The crash follows the first response with the new value at once.
        while ((await this.#read()).value !== this.#current) await new Promise(setImmediate);
        if (this.#device.isCacheDiskFull) this.#hasCache = false;
        return await this.#restart(() => this.#cut());
      case 'restart':
        return await this.#restart();
      case 'cut':
        return this.#cut();
      case 'silent cut':
        await this.#heal();
        // After this change has arrived, no earlier message can cross a step of the clock.
        this.#write();
        await this.#settle();
        this.#fault = 'silent';
        member.freeze();
        return this.#write();
      case 'copy falls behind':
        await this.#heal();
        this.#fault = 'behind';
        member.behind = { revision: this.#history.revision, sinceMs: performance.now() };
        return this.#write();
      case 'full disk':
        this.#device.isCacheDiskFull = !this.#device.isCacheDiskFull;
        return;
      case 'flipped bit':
        return await this.#restart(() => {
          this.#cut();
          this.#flip(choice);
        });
      case 'restore':
      case 'restore without the token':
        await this.#heal();
        this.#change(() => this.#histories.push(this.#history.restored(1 + Math.floor(choice * this.#history.writes.length))));
        if (step !== 'restore') this.#fault = 'lost token';
        Object.assign(member, { history: this.#history, token: step === 'restore' ? 'valid' : 'lost' });
        return void (await member.connect());
      case 'replaced member returns':
        if (this.#histories.length === 1) await this.#act('restore', choice);
        await this.#heal();
        this.#fault = 'replaced';
        member.history = this.#histories[Math.floor(choice * (this.#histories.length - 1))]!;
        return void (await member.connect());
      case 'revoke':
        // After a lost token, this is a deletion in a history that the agent has not seen.
        if (this.#fault !== 'lost token') await this.#heal();
        member.token = 'deleted';
        await member.connect();
        await this.#until(
          'the values are erased',
          ({ status }) => status === 403 && !this.#agent.cacheFile && !this.#agent.fileValue,
        );
        [this.#hasValues, this.#hasCache] = [false, false];
        return await this.#restart(() => this.#endFault());
      case 'heal':
        return await this.#heal();
      default:
        return step satisfies never;
    }
  }

  #change(change: () => unknown): void {
    const before = this.#history.writes.at(-1)?.value;
    change();
    if (before !== undefined) this.#replacedAtMs.set(before, this.#device.passedMs);
    this.#replacedAtMs.delete(this.#current);
  }

  #write(): void {
    const history = this.#history;
    this.#change(() => history.writes.push({ revision: ++history.revision, value: String(++this.#writes) }));
    this.#member.report();
  }

  #cut(): void {
    this.#fault = 'cut';
    this.#member.stop();
  }

  #flip(choice: number): void {
    const path = this.#agent.cacheFile;
    if (path === null) return;
    const bytes = readFileSync(path);
    const bit = Math.floor(choice * bytes.length * 8);
    bytes[bit >> 3]! ^= 1 << (bit & 7);
    writeFileSync(path, bytes);
    this.#hasCache = false;
  }

  async #endFault(): Promise<void> {
    this.#fault = 'none';
    Object.assign(this.#member, { history: this.#history, token: 'valid', behind: null });
    await this.#member.resume();
  }

  async #heal(): Promise<void> {
    if (this.#fault !== 'none') await this.#endFault();
    await this.#settle();
  }

  async #restart(meanwhile: () => unknown = () => undefined): Promise<void> {
    await this.#agent.kill();
    await meanwhile();
    // An agent that has neither a cache nor a file is a new one, which takes the first state that it gets.
    const remembers = this.#hasCache || (this.#kind === 'file' && this.#agent.fileValue !== null);
    if (this.#fault === 'silent' || (!remembers && this.#fault !== 'none')) this.#cut();
    this.#hasValues = this.#hasCache;
    await this.#agent.start(this.#member.address);
  }

  /** Waits until the agent has noticed the state of the cluster. */
  async #settle(): Promise<void> {
    const agent = this.#agent;
    if (this.#fault === 'none') {
      const state = `${this.#histories.length} ${this.#current}`;
      const isWritten = (): boolean =>
        this.#kind !== 'file' || (agent.fileValue === this.#current && agent.hasRecorded(this.#history.epoch));
      const follows = ({ value, ageMs }: Reading): boolean =>
        value === this.#current && ageMs < stepMs && agent.problem() === null && this.#member.isWatched;
      await this.#until('it follows', (reading) => follows(reading) && isWritten());
      for (const shown of Object.values(this.#shown))
        Object.assign(shown, { history: this.#histories.length - 1, value: Number(this.#current) });
      if (state !== this.#followed || !this.#hasValues) this.#hasCache = !this.#device.isCacheDiskFull;
      [this.#followed, this.#hasValues] = [state, true];
      return;
    }
    if (this.#fault === 'behind') {
      // Only the last message has this problem. When it has arrived, no other one can cross a step of the clock.
      let [problem, sent] = ['', -1];
      await this.#until('it reports the lag', () => {
        if (sent === this.#member.watchesStarted) return agent.problem() === problem;
        [problem, sent] = [`the home is silent (${++this.#reports})`, this.#member.watchesStarted];
        this.#member.report(problem);
        return false;
      });
    }
    if (this.#fault !== 'silent') await this.#until('it reports the fault', () => agent.problem() !== null);
    if (!this.#hasValues) return void (await this.#read());
    await this.#until('it keeps its values', ({ status }) => status === 200);
    if (this.#kind === 'file') assert.notEqual(agent.fileValue, null, 'the file was removed');
  }

  async #until(what: string, condition: (reading: Reading) => boolean): Promise<void> {
    // The clocks of the test jump, and a failed check must not be repeated.
    const timeout = AbortSignal.timeout(waitMs);
    for (let reading = await this.#read(); !condition(reading); reading = await this.#read()) {
      assert.ok(!timeout.aborted, `no sign that ${what}: ${JSON.stringify(reading)}, ${this.#agent.problem()}`);
      await setTimeout(pollMs);
    }
  }

  async #read(): Promise<Reading> {
    const askedAtMs = this.#device.passedMs;
    const reading = await this.#agent.read();
    const { fileValue } = this.#agent;
    if (fileValue !== null) this.#checkOrder('file', fileValue);
    if (reading.status !== 200) return reading;
    this.#checkOrder('http', reading.value);
    const trueAgeMs = askedAtMs - (this.#replacedAtMs.get(reading.value) ?? askedAtMs);
    // `Age` has whole seconds.
    assert.ok(reading.ageMs + 1000 >= trueAgeMs, `Age is ${reading.ageMs} ms, and the value was replaced ${trueAgeMs} ms ago`);
    return reading;
  }

  #checkOrder(output: 'http' | 'file', value: string): void {
    const shown = this.#shown[output];
    const history = this.#histories.findIndex(
      ({ writes }, at) =>
        (at > shown.history || (at === shown.history && Number(value) >= shown.value)) &&
        writes.some((write) => write.value === value),
    );
    assert.ok(history >= 0, `${output} has gone back from value ${shown.value} to ${value}`);
    Object.assign(shown, { history, value: Number(value) });
  }
}
