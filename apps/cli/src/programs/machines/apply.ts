import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { pendingJoin } from './init/pending-join.ts';
import type { JobFlags } from './job-options.ts';
import { runJob } from './job.ts';

/** `env-cli cluster apply FOLDER`. */
export async function apply(invocation: Invocation, path: string, flags: JobFlags): Promise<void> {
  await runJob(invocation, { verb: 'apply', path, flags }, async (job) => {
    const join = await pendingJoin(job);
    if (!(await job.confirm(await job.check({ repairs: true }), join === null ? [] : [join.line]))) return;
    await job.apply();
    await join?.run();
    await printMessage(invocation.io, 'The machines match the folder, and all members are healthy.');
  });
}
