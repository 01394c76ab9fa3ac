import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Deployment, type IDeployment } from 'kubernetes-models/apps/v1/Deployment';
import { parse, parseAllDocuments } from 'yaml';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { describeWhere } from '../../support/capability.ts';
import { hashicorpOrSkip, HashicorpServer } from '../../support/hashicorp-servers.ts';

const read = (path: string): string => readFileSync(path, 'utf8');
const sidecar = parseAllDocuments(read('deploy/sidecar/deployment.yaml'))[1]!.toJS() as IDeployment;
const stack = parse(read('deploy/swarm/agent.yaml')) as { services: { agent: { command: string[] } } };

test('the sidecar example matches the schema of Kubernetes', () => {
  expect(() => new Deployment(sidecar).validate()).not.toThrow();
});

test.each([
  ['Kubernetes', sidecar.spec!.template.spec!.initContainers![0]!.args!],
  ['Swarm', stack.services.agent.command],
])('the agent accepts the arguments of the example for %s', async (_platform, args) => {
  // The missing file ends the agent after the check of its options, and before it writes or connects.
  expect((await run([...args, '--ca=missing.pem'])).stderr).toContain('missing.pem cannot be read');
});

test.each(['deploy/swarm/member.yaml', 'deploy/nomad/member.nomad.hcl'])('%s sets only options that members have', (path) => {
  const reference = read('docs/reference/configuration.md');
  expect(
    read(path)
      .match(/ENV_CLI_\w+/g)!
      .filter((name) => !reference.includes(`\`${name}\``)),
  ).toEqual([]);
});

const bin = hashicorpOrSkip('nomad');

describeWhere('a real server of Nomad', bin === null ? 'Nomad is not available' : null, () => {
  let server: HashicorpServer;
  beforeAll(async () => {
    server = await HashicorpServer.start('nomad', bin!);
  });
  afterAll(() => server?.stop());

  test.each([
    '-var-file=cluster.vars.hcl -var member=2 member.nomad.hcl',
    '-var-file=cluster.vars.hcl -var member=2 -var image= -var join=true member.nomad.hcl',
    '-var endpoint=member:7371 -var image=env-cli agent.nomad.hcl',
    '-var endpoint=member:7371 agent.nomad.hcl',
  ])('Nomad accepts %s', (args) => {
    const options = { cwd: 'deploy/nomad', env: { NOMAD_ADDR: server.address }, encoding: 'utf8' } as const;
    expect(execFileSync(join(bin!, 'nomad'), ['job', 'validate', ...args.split(' ')], options)).toContain(
      'validation successful',
    );
  });
});
