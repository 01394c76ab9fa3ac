/**
 * Installs the largest tools of the tiers `system` and `platforms`. Each suite installs its own tools, too. `.ci/run` starts this
 * program early, so that the downloads do not delay the tests, and two suites do not install the same tool at the same time.
 */
import { buildPorcupine } from '../faults/porcupine.ts';
import { pythonTools } from '../sdks/tools.ts';
import { emulator } from './aws-emulators.ts';
import { dockerOrSkip } from './docker-engine.ts';
import { goFindings } from './go-checks.ts';
import { hashicorpOrSkip } from './hashicorp-servers.ts';
import { kubernetesOrSkip } from './kubernetes-server.ts';
import { Seaweed } from './object-stores.ts';
import { postgresMissing } from './postgres-server.ts';

await buildPorcupine();
emulator('ministack');
emulator('moto');
kubernetesOrSkip();
dockerOrSkip();
for (const name of ['consul', 'nomad', 'vault'] as const) hashicorpOrSkip(name);
Seaweed.missing();
postgresMissing(15);
pythonTools();
// This compiles the standard library once for all suites.
await goFindings('sdk/go');
