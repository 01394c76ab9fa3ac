import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { Lab, labMissing } from '../../operations/deploy/machines/lab.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { summaryOf } from './call-record.ts';
import { connectClients, installCluster } from './deployment.ts';
import { type Event, eventsOf, sendBackups } from './events.ts';
import { differencesOf } from './final-state.ts';
import { environments, Load } from './load.ts';
import { startMirrorTarget } from './mirror-target.ts';
import { isFlat, mediansOf, sampleUntil } from './resources.ts';

// `npm run test:year`. docs/reference/performance.md describes the method.

const successShareMin = 0.9999;
/** Time after an event in which its calls end. */
const gapMsMin = 5000;

const { values: flags } = parseArgs({ options: { minutes: { type: 'string', default: '60' }, steady: { type: 'boolean' } } });
const durationMs = Number(flags.minutes) * 60_000;
const obstacle = durationMs >= 120_000 && durationMs <= 86_400_000 ? labMissing() : '--minutes must be between 2 and 1440';
if (obstacle !== null) throw new Error(obstacle);

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const problems: string[] = [];
const stops: (() => unknown)[] = [];
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupted.abort());

/** Spreads the events over the time. A short run takes as long as its events need. */
async function play(events: readonly Event[], load: Load): Promise<void> {
  const firstMs = performance.now();
  for (const [at, [title, run]] of events.entries()) {
    const [startMs, callCount] = [performance.now(), load.calls.length];
    const problem = await run().then(
      () => null,
      (error: Error) => error.message,
    );
    const seconds = Math.round((performance.now() - startMs) / 1000);
    if (problem !== null) problems.push(`${title} failed`);
    const nextMs = firstMs + (durationMs * (at + 1)) / events.length;
    await pause(Math.max(gapMsMin, nextMs - performance.now()), undefined, { signal: interrupted.signal });
    print(`${title} (${seconds} s): ${summaryOf(load.calls.slice(callCount))}${problem === null ? '' : `\n${problem}`}`);
  }
}

try {
  const lab = await Lab.start(4, flags.steady === true ? {} : { release: '0.8.0' });
  stops.push(() => lab.close());
  const target = await startMirrorTarget(lab.ownHost);
  stops.push(target.stop);
  await installCluster(lab, flags.steady === true ? 'env-cli' : 'env-cli-0.8.0', target.env);
  const store = await Seaweed.start(lab.ownHost);
  stops.push(() => store.stop());
  const changeConfiguration = (): Promise<void> => sendBackups(lab, store.url('prod'), store.env);
  if (flags.steady === true) await changeConfiguration();
  const clients = await connectClients(lab);
  stops.push(() => Promise.all(clients.map((client) => client.close())));
  const followers = clients.map((client) => client.live(environments[0]!));
  await Promise.all(followers.map(({ ready }) => ready));

  const [load, end] = [new Load(), new AbortController()];
  const [samples] = await Promise.all([
    sampleUntil(lab.machines, end.signal),
    load.run(clients, end.signal),
    play(flags.steady === true ? [['no event', async () => {}]] : eventsOf(lab, changeConfiguration), load).finally(() =>
      end.abort(),
    ),
  ]);

  const share = load.calls.filter(({ failure }) => failure === null).length / load.calls.length;
  print(`\nIn all: ${summaryOf(load.calls)}. ${(share * 100).toFixed(4)} % succeeded.`);
  if (share < successShareMin) problems.push('too many calls failed');
  for (const name of ['memoryMiB', 'openFiles'] as const) {
    const medians = mediansOf(samples.map((sample) => sample[name]));
    print(`${name} of the largest member, in each sixth of the time: ${medians.join(', ')}`);
    if (!isFlat(medians)) problems.push(`${name} grows`);
  }
  await lab.sh('env-cli mirror wait --timeout 2m');
  const wrong = [
    ...load.wrongReads,
    ...(await load.ledger.violations(clients[0]!)),
    ...(await differencesOf(clients[0]!, await target.read(), followers)),
  ];
  print(`Checked ${load.ledger.acknowledged.length} acknowledged writes, all reads and both mirrors: ${wrong.length} are wrong.`);
  for (const line of [...problems, ...wrong]) print(`FAILED: ${line}`);
  process.exitCode = problems.length + wrong.length === 0 ? 0 : 1;
} finally {
  for (const stop of stops.toReversed()) await stop();
}
