import { repeatedFlagWarnings } from '@env-cli/support';

import { runTrialCluster } from './trial-cluster.ts';

// The program behind `npm start`.
for (const warning of repeatedFlagWarnings(process.argv, ['regions'])) process.stderr.write(`${warning}\n`);
process.exitCode = await runTrialCluster(process.argv.slice(2));
