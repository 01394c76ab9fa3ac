/** The stores of `npm start -- --clouds`. The trial starts this program from the sources, so that no bundle contains a fake. */
import type { ChangeRequest, ImitationsMessage } from '../../../apps/trial/src/cloud-messages.ts';
import { DemoClouds } from './clouds.ts';

const send = (message: ImitationsMessage): void => void process.send!(message, () => undefined);

// The channel also closes if the trial is killed.
const disconnected = new Promise((resolve) => (process.connected ? process.once('disconnect', resolve) : resolve(null)));
const clouds = await DemoClouds.start((text) => send({ kind: 'report', text }));
// Ctrl-C, a closed terminal and `kill %1` reach the whole process group. The members must stop first.
for (const signal of ['SIGINT', 'SIGHUP', 'SIGTERM'] as const) process.on(signal, () => undefined);
try {
  void clouds.aws?.exited.then(() => send({ kind: 'aws-ended' }));
  process.on('message', ({ id, cloud, name, value }: ChangeRequest) => {
    clouds.change(cloud, name, value).then(
      () => send({ kind: 'changed', id, isDone: true }),
      () => send({ kind: 'changed', id, isDone: false }),
    );
  });
  const { env, flags, aws } = clouds;
  send({ kind: 'ready', env, flags, hasAws: aws !== null, adoptionFlags: await clouds.prepareAdoption() });
  await disconnected;
} finally {
  await clouds.close();
}
