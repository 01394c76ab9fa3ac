import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { Random } from '../../support/random.ts';
import { Namespaces, namespacesMissing } from './namespaces.ts';
import { allLinks, linksBetween, type FaultyNetwork, link } from './network.ts';
import { Proxies, proxiesMissing } from './proxies.ts';

const ids = [1, 2, 3];
/** Maximum time until a message arrives. TCP waits for seconds before it sends a packet again that was lost several times. */
const arriveMsMax = 20_000;

/** A process at one node of the network. */
class Place {
  readonly output: string[] = [];
  readonly #child: ChildProcess;
  readonly #waiting: { readonly line: string; readonly resolve: () => void }[] = [];

  constructor(network: FaultyNetwork, id: number, listen: string) {
    const args = [process.execPath, join(import.meta.dirname, 'network-child.ts'), listen];
    const [program = '', ...rest] = [...network.launcherOf(id), ...args];
    this.#child = spawn(program, rest, { stdio: ['pipe', 'pipe', 'inherit'], env: { ...process.env, NODE_OPTIONS: '' } });
    network.started(id, this.#child.pid!);
    createInterface({ input: this.#child.stdout! }).on('line', (line) => {
      this.output.push(line);
      for (const one of this.#waiting) if (one.line === line) one.resolve();
    });
  }

  send(address: string, text: string): void {
    this.#child.stdin!.write(`${address} ${text}\n`);
  }

  async waitForOutput(line: string): Promise<void> {
    if (this.output.includes(line)) return;
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`"${line}" was not printed, only: ${this.output.join(', ')}`)),
        arriveMsMax,
      );
      this.#waiting.push({
        line,
        resolve: () => {
          clearTimeout(timer);
          resolve();
        },
      });
    });
  }

  async stop(): Promise<void> {
    const exited = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await exited;
  }
}

/** `delays`: true if the network can delay packets. */
function testNetwork(make: () => FaultyNetwork, delays: boolean): void {
  let network: FaultyNetwork;
  const places = new Map<number, Place>();
  const addresses = new Map<number, string>();
  const at = (id: number): Place => places.get(id)!;
  const send = (from: number, to: number, text: string): void => at(from).send(addresses.get(to)!, text);
  /** Sends a message through the third node. Messages that were sent before on the direct link would have arrived earlier. */
  const detour = async (from: number, to: number, text: string): Promise<void> => {
    const third = ids.find((id) => id !== from && id !== to)!;
    send(from, third, text);
    await at(third).waitForOutput(`heard ${text}`);
    send(third, to, `${text}-on`);
    await at(to).waitForOutput(`heard ${text}-on`);
  };

  beforeAll(async () => {
    network = make();
    const ports = await freePorts(ids.length);
    for (const id of ids) {
      const listen = `${network.hostOf(id)}:${ports[id - 1]}`;
      addresses.set(id, await network.reachedBy(id, listen));
      places.set(id, new Place(network, id, listen));
      await at(id).waitForOutput('ready');
    }
    for (const { from, to } of allLinks(ids)) {
      send(from, to, `hello-${to}`);
      await at(from).waitForOutput(`answered hello-${to}`);
    }
  });
  afterAll(async () => {
    await Promise.all([...places.values()].map((place) => place.stop()));
    await network.close();
  });

  test('data on a cut link arrives only after the link is restored, and other links keep working', async () => {
    await network.set([{ kind: 'cut', links: linksBetween([1], [2]) }]);
    send(1, 2, 'a');
    send(2, 1, 'b');
    await detour(1, 2, 'c');
    await detour(2, 1, 'd');
    expect(at(2).output).not.toContain('heard a');
    expect(at(1).output).not.toContain('heard b');
    await network.set([]);
    await at(1).waitForOutput('answered a');
    await at(2).waitForOutput('answered b');
  });

  test('a link can be cut in one direction', async () => {
    await network.set([{ kind: 'cut', links: [link(2, 1)] }]);
    send(1, 2, 'e');
    await at(2).waitForOutput('heard e');
    await detour(2, 1, 'f');
    expect(at(1).output).not.toContain('answered e');
    await network.set([]);
    await at(1).waitForOutput('answered e');
  });

  test('all data arrives in order when a third of the packets is lost', async () => {
    await network.set([{ kind: 'loss', links: allLinks(ids), lossPercent: 33 }]);
    const messages = Array.from({ length: 20 }, (_, i) => `g${i}`);
    for (const text of messages) send(1, 3, text);
    await at(1).waitForOutput('answered g19');
    expect(at(3).output.filter((line) => line.startsWith('heard g'))).toEqual(messages.map((text) => `heard ${text}`));
    await network.set([]);
  });

  if (!delays) return;
  test('a delay affects both directions until it is removed', async () => {
    await network.set([{ kind: 'delay', links: linksBetween([2], [3]), delayMs: 150 }]);
    const beganMs = performance.now();
    send(2, 3, 'h');
    await at(2).waitForOutput('answered h');
    expect(performance.now() - beganMs).toBeGreaterThanOrEqual(299);
    await network.set([]);
    send(2, 3, 'i');
    await at(2).waitForOutput('answered i');
  });
}

describeWhere('a network of namespaces', namespacesMissing(), () => {
  testNetwork(() => new Namespaces(ids), false);

  test('namespaces add no address to the machine, which would end the requests of a browser', () => {
    expect(execFileSync('ip', ['-oneline', 'link'], { encoding: 'utf8' })).toContain(' ecf');
    expect(execFileSync('ip', ['-oneline', 'address'], { encoding: 'utf8' })).not.toContain(' ecf');
  });
});

describeWhere('a network of proxies', proxiesMissing(), () => {
  const random = new Random(1);
  testNetwork(() => new Proxies(() => random.fraction()), true);
});
