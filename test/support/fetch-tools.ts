/**
 * Installs the tools of the tiers `system` and `platforms` into the cache of the user. Each suite installs its own tools, too, and
 * reports those that are missing. `.ci/run` starts this program early, so that downloads and builds do not delay the tests.
 */
import { globSync, readFileSync } from 'node:fs';

import { oldestNode } from '../clients/client/oldest-node.ts';
import { buildPorcupine } from '../consensus/faults/porcupine.ts';
import { prometheusProgram } from '../operations/observability/prometheus.ts';
import { buildExample } from '../clients/sdks/java/build.ts';
import { pythonTools } from '../clients/sdks/tools.ts';
import { emulator } from './aws-emulators.ts';
import { condaPrograms } from './conda-programs.ts';
import { dockerOrSkip } from './docker-engine.ts';
import { goFindings } from './go-checks.ts';
import { hashicorpOrSkip } from './hashicorp-servers.ts';
import { kubernetesOrSkip } from './kubernetes-server.ts';
import { Seaweed } from './object-stores.ts';
import { githubContractMissing } from './platforms/github-contract.ts';
import { vercelEmulatorMissing } from './platforms/vercel-emulator.ts';
import { postgresMissing } from './postgres-server.ts';

/** Packages of conda-forge whose versions stand in files that only Jest can load. */
const condaNames =
  'act actionlint caddy jaeger-all-in-one kubernetes-client kubernetes-helm=4 lua nodejs powershell terraform traefik'.split(' ');

await buildPorcupine();
emulator('ministack');
emulator('moto');
kubernetesOrSkip();
dockerOrSkip();
for (const name of ['consul', 'nomad', 'vault'] as const) hashicorpOrSkip(name);
Seaweed.missing();
postgresMissing(15);
pythonTools();
prometheusProgram('promtool');
oldestNode();
githubContractMissing();
vercelEmulatorMissing();
const requirements = globSync('test/**/*.ts').flatMap(
  (path) => readFileSync(path, 'utf8').match(/(?<=')[a-z-]+=[\d.]+(?=')/g) ?? [],
);
for (const requirement of new Set(requirements))
  if (condaNames.some((name) => new RegExp(`^${name}[=.]`).test(requirement))) condaPrograms(requirement);
// This downloads and compiles the libraries once for all suites.
for (const module of ['sdk/go', 'sdk/terraform']) await goFindings(module);
await buildExample();
