import { environmentName } from './scale-environments.ts';
import { envCli, type ScaleCluster } from './scale-operations.ts';
import { type ScaleSteps, secondsOf } from './scale-steps.ts';
import { figure } from './text-table.ts';

const name = environmentName(1);
/** Their time must not depend on the number of environments. */
const commands = [
  ['get', name],
  ['set', name, 'POOL_SIZE=21'],
  ['history', name],
  ['audit', 'search', '--environment', name],
  ['audit', 'search', '--environment', name, '--verb', 'delete'],
  ['doctor', '--ignore=tls-off,backups-off,access-off'],
];

/** The times include the start of the command line. */
export async function measureDailyWork({ cluster }: ScaleCluster, steps: ScaleSteps): Promise<void> {
  for (const words of commands)
    await steps.run(`env-cli ${words.join(' ')}`, async () => `${figure(await secondsOf(() => envCli(cluster, words)))} s`);
}
