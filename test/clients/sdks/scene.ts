import { eventually } from '@env-cli/support/testing';
import { expect } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { writeIn } from '../../kit/folder.ts';
import { User } from '../../kit/user.ts';
import { Driver, type DriverOptions, type Env, keyHash, type Line } from './driver.ts';
import type { SdkCluster } from './sdk-cluster.ts';
import type { Sdk } from './tools.ts';

function expectAll(lines: readonly Line[], expected: Partial<Line>): void {
  expect(lines).not.toEqual([]);
  expect(lines).toMatchObject(lines.map(() => expected));
}

/** The steps of a scenario. All SDKs take each step together, so that they share the slow faults. */
export class Scene {
  readonly name: string;
  drivers: readonly Driver[] = [];
  readonly #cluster: SdkCluster;
  readonly #sdks: readonly Sdk[];

  constructor(cluster: SdkCluster, sdks: readonly Sdk[], name: string) {
    this.#cluster = cluster;
    this.#sdks = sdks;
    this.name = name;
  }

  /** Runs a command, by default `load`. `env` adds to the variables of the service. */
  async returns(expected: Partial<Line>, options: Partial<DriverOptions> = {}): Promise<void> {
    const results = await Promise.all(this.#sdks.map((sdk) => Driver.result(sdk, this.#options('load', options))));
    expectAll(results, expected);
  }

  async follow(options: Partial<DriverOptions> = {}): Promise<void> {
    this.drivers = await Promise.all(this.#sdks.map((sdk) => this.#started(sdk, this.#options('live', options))));
    await this.changes({ level: '0', changed: ['KEY', 'LEVEL'] });
  }

  /** Checks the very next callback, so an additional one fails the scenario. */
  async changes(expected: Partial<Line>): Promise<void> {
    const lines = await Promise.all(this.drivers.map((driver) => driver.next('change')));
    expectAll(lines, { state: 'following', keyHash, ...expected });
  }

  /** Waits for a status with these fields. */
  async reports(expected: Partial<Line>): Promise<void> {
    const fits = (line: Line): boolean => Object.entries(expected).every(([key, value]) => line[key as keyof Line] === value);
    await Promise.all(this.drivers.map((driver) => driver.next('status', fits)));
  }

  async delivers(level: string): Promise<void> {
    await this.#cluster.set(this.name, level);
    await this.changes({ level, changed: ['LEVEL'] });
  }

  /** Returns the variables for its clients. */
  async startAgent(): Promise<Env> {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const passwordFile = writeIn(this.#cluster.folder, 'password', 'planted-password-of-the-agent-0123456789\n');
    new User({ env: this.#cluster.env(this.name) }).spawn(
      `agent ${this.name} --listen ${address} --password-file ${passwordFile}`,
    );
    await eventually('the agent is ready', async () => (await fetch(`http://${address}/readyz`)).ok, 60_000);
    return { ENV_CLI_AGENT_URL: `http://${address}`, ENV_CLI_AGENT_PASSWORD_FILE: passwordFile };
  }

  async close(): Promise<void> {
    await Promise.all(this.drivers.map((driver) => driver.close()));
  }

  #options(verb: string, options: Partial<DriverOptions>): DriverOptions {
    return { args: [verb, this.name], ...options, env: { ...this.#cluster.env(this.name), ...options.env } };
  }

  /** On a busy machine, a start can miss a short timeout. */
  #started(sdk: Sdk, options: DriverOptions): Promise<Driver> {
    const start = async (): Promise<Driver> => {
      const driver = new Driver(sdk, options);
      await driver.next('status');
      return driver;
    };
    return options.timeoutSeconds === undefined ? start() : eventually(`${sdk.name} starts`, start, 60_000);
  }
}
