import { setMaxListeners } from 'node:events';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { HttpClient } from '@env-cli/http';
import { isLoopbackHost } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, lazyClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { withInterruption } from '../../processes/interruption.ts';
import { parseAddress } from '../../serving/address.ts';
import { credentialsOf, noteIgnoredToken } from '../../settings/credentials.ts';
import { withFileLock } from '../../settings/file-lock.ts';
import { requireContextFiles } from '../../settings/settings.ts';
import { followChanges } from './change-source.ts';
import { EventQueue } from './event-queue.ts';
import { type Event, gapEvent, idOf } from './event.ts';
import { Health } from './health.ts';
import { consoleUrlOf, type NotifyFlags, readFormat, readUrl } from './notify-options.ts';
import { pollSources } from './polled-sources.ts';
import { listenForProbes } from './probe-listener.ts';
import { post } from './receiver.ts';
import { RequestSource } from './request-source.ts';
import { type Destination, sendEvents } from './sender.ts';
import { isFolder, type SourceContext } from './source.ts';
import { StateFile } from './state-file.ts';

/** Longer than an election, a restart of a member, or a deployment of a receiver. */
const unhealthyAfterMsDefault = 5 * 60_000;

/** `env-cli notify [SCOPE]`. Runs until SIGINT or SIGTERM. */
export async function notify(invocation: Invocation, scope: string, flags: NotifyFlags): Promise<void> {
  const { io, settings } = invocation;
  const { state: path = '', test = false } = flags;
  if (path === '' && !test) throw usageError('--state must name the file that keeps the position, such as notify.json');
  const consoleUrl = flags.consoleUrl === undefined ? null : consoleUrlOf(flags.consoleUrl);
  const address = flags.probeListen === undefined ? null : parseAddress(flags.probeListen, '--probe-listen');
  const [format, url] = [await readFormat(io, flags), await readUrl(io, flags.urlFile)];
  // The notifier continues if the reader of its log has ended.
  const log = (line: string): void => void printMessage(io, `env-cli notify: ${oneLine(line)}`).catch(() => undefined);
  if (url.protocol === 'http:' && !isLoopbackHost(url.hostname))
    log('the URL starts with http://, so messages are not encrypted');
  const http = new HttpClient({ env: io.env });
  const destination: Destination = { format, post: (message) => post(http, url, message) };
  if (test) return await sendTest(invocation, destination, flags);

  requireContextFiles(settings);
  await noteIgnoredToken(io, settings);
  invocation.attempt = { fields: { name: `'${scope}'`, prefix: `'${scope}'` } };
  if (!isFolder(scope)) log(`following only the environment ${scope}. For a folder, write ${scope}/`);
  const health = new Health(flags.unhealthyAfter ?? unhealthyAfterMsDefault, log);
  if (existsSync(`${path}.lock`)) log(`waiting for ${path}.lock: another notifier uses this state file, or was killed`);
  await withFileLock(`${path}.lock`, async () => {
    const state = new StateFile(path, io.now().getTime(), log);
    const client = await lazyClient(settings, credentialsOf(io, settings));
    const probes = address && (await listenForProbes(address, health));
    if (probes !== null) log(`listening for probes on ${probes.url}`);
    const shared = { client, namespace: settings.namespace, scope, consoleUrl, health, log, now: io.now };
    try {
      await withInterruption(io, { endsAtSecondSignal: true }, (signal) => runLoops(shared, state, destination, signal));
    } finally {
      probes?.close();
      await client.close();
    }
  });
}

async function sendTest({ io }: Invocation, destination: Destination, { format }: NotifyFlags): Promise<void> {
  const time = io.now();
  const event: Event = {
    type: 'test',
    id: idOf('test', time),
    time,
    data: {},
    text: 'This is a test message of env-cli notify.',
  };
  const outcome = await destination.post(destination.format.messageOf([event], time));
  if (outcome.kind !== 'delivered') throw refusedError(`the test message was not delivered: ${outcome.problem}.`);
  await printMessage(io, 'The receiver has accepted the test message.');
  if (format === 'teams')
    await printMessage(
      io,
      'This proves only the trigger of the workflow. If the channel does not show the message, see the run history of the workflow.',
    );
}

/** Returns when all loops have ended. The first error stops the other loops. */
async function runLoops(
  shared: Omit<SourceContext, 'signal' | 'pause' | 'start' | 'queue'>,
  state: StateFile,
  destination: Destination,
  interrupted: AbortSignal,
): Promise<void> {
  const failed = new AbortController();
  const signal = AbortSignal.any([interrupted, failed.signal]);
  // Each call and each pause adds a listener, and Node.js would report more than ten as a leak.
  setMaxListeners(0, signal);
  const queue = new EventQueue((advance) => state.save(advance), signal, destination.format);
  const { position: start } = state;
  const context: SourceContext = { ...shared, signal, start, queue, pause: (ms) => sleep(ms, undefined, { signal }) };
  if (start.damage !== null) await queue.add('damage', [gapEvent('state-damaged', start.damage, shared.now())], null);
  const guarded = (loop: Promise<void>): Promise<void> =>
    loop.catch((error: unknown) => {
      if (!signal.aborted) failed.abort(error);
    });
  // The polls wait for the watch, so that a caller without rights is denied only once.
  let polls: readonly Promise<void>[] | undefined;
  const requests = new RequestSource(context);
  const changes = followChanges(context, requests, () => void (polls ??= pollSources(context, requests).map(guarded)));
  await Promise.all([changes, sendEvents(queue, destination, context)].map(guarded));
  await Promise.all(polls ?? []);
  failed.signal.throwIfAborted();
}
