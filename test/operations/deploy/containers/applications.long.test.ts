import { execFileSync } from 'node:child_process';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { stoppedAtEnd } from '../../../kit/lifetime.ts';
import { describeWhere } from '../../../support/capability.ts';
import { condaPrograms } from '../../../support/conda-programs.ts';
import { debianPrograms } from '../../../support/debian-programs.ts';
import { DockerEngine, dockerOrSkip } from '../../../support/docker-engine.ts';
import { replaced } from '../../../support/examples.ts';
import { blocksOf } from '../../../support/page-blocks.ts';
import { cachedTool } from '../../../support/tool-cache.ts';
import { basePackages, nodeLibraries } from '../image/base-images.ts';
import { type EngineMember, startMemberIn } from '../image/engine-member.ts';
import { importStandIn } from '../image/stand-in.ts';
import { commandOf, examplesOf } from './page.ts';
import { shopMissing } from './shop.ts';

jest.setTimeout(900_000);

const { node, python, start } = examplesOf('A Dockerfile', ['node', 'python', 'start']);
const connect = commandOf('export ENV_CLI_CONNECTION=');
const [secret, server] = ['sk_planted_4711', 'gunicorn==23.0.0'];
const files = {
  // The engine reaches no packages of Debian, and the connection of this test contains its CA.
  'node/Dockerfile': replaced(node, { 'RUN apt-get update && apt-get install -y ca-certificates\n': '' }),
  'node/.env': `DB_URL=postgres://localhost/shop\nSTRIPE_KEY=${secret}\n`,
  'node/package.json': JSON.stringify({ scripts: { start: 'printenv STRIPE_KEY' } }),
  'node/package-lock.json': JSON.stringify({ lockfileVersion: 3, packages: {} }),
  'node/src/server.js': `require('http').createServer((_, response) => response.end(process.env.KEY)).listen(8080);`,
  'python/Dockerfile': python,
  'python/requirements.txt': server,
  'python/src/server.py': 'import os\ndef app(_, start):\n    start("200 OK", [])\n    return [os.environb[b"KEY"]]\n',
  'job/deploy': '#!/bin/sh\necho "$KEY [$ENV_CLI_CONNECTION] ${#KEY}"\n',
};
let engine: DockerEngine;
let member: EngineMember;

/** The engine reaches no registry, so these substitutes have the real interpreters on packages of Debian. */
async function importInterpreters(): Promise<void> {
  const [base, conda] = [debianPrograms('image-base', basePackages), condaPrograms('python=3.15')];
  if ('missing' in base || 'missing' in conda) throw new Error(JSON.stringify([base, conda]));
  const prefix = realpathSync(dirname(conda.bin));
  const wheels = cachedTool('image-wheels', [server], (folder) => {
    execFileSync(join(conda.bin, 'python'), ['-m', 'pip', 'download', '--dest', join(folder, 'wheels'), server]);
  });
  const [nodeImage, pythonImage] = [node, python].map((dockerfile) => /^FROM (.*)/.exec(dockerfile)![1]);
  await engine.sh(
    `cp -a "$BASE" base; cd base; mkdir -p usr/local; cp -a "$PYTHON/." usr/local; chmod 755 usr/local
    sed -i '1c #!/usr/local/bin/python' usr/local/bin/pip
    tar -c . -C "$WHEELS" wheels | docker import --change 'ENV PIP_NO_INDEX=1 PIP_FIND_LINKS=/wheels' - ${pythonImage}
    rm -r usr/local; install -D "$NODE" usr/local/bin/node; cp -a "$LIBRARIES/usr/lib" usr
    cp -RL "$(dirname "$(realpath "$(command -v npm)")")/.." usr/local/npm; ln -s ../npm/bin/npm-cli.js usr/local/bin/npm
    tar -c . | docker import --change 'ENV npm_config_offline=true' - ${nodeImage}`,
    { BASE: base.root, LIBRARIES: nodeLibraries(), PYTHON: prefix, WHEELS: wheels, NODE: process.execPath },
  );
}

/** Like a user of the trial, who has no certificate. */
const inTrial = (script: string): Promise<string> =>
  engine.sh(`PATH="$PROGRAMS:$PATH"\n${script}`, { PROGRAMS: resolve('node_modules/.bin'), ENV_CLI_TIMEOUT: '3m' });

describeWhere('applications in Node.js and Python, by docs/guide/containers.md', shopMissing, () => {
  beforeAll(async () => {
    engine = stoppedAtEnd(await DockerEngine.start(dockerOrSkip()!, 'bridges'));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(engine.folder, name)), { recursive: true });
      writeFileSync(join(engine.folder, name), text, { mode: 0o755 });
    }
    await Promise.all([importStandIn(engine), importInterpreters()]);
    member = await startMemberIn(engine);
    await member.asAdmin(`env-cli set shop/prod --create --secret KEY=${secret}; ${connect}; echo $ENV_CLI_CONNECTION >line`);
  });

  test.each(['python', 'node'])('a server in %s gets its secret from one variable', async (folder) => {
    engine.removeAtEnd('shop');
    await engine.sh(
      `export ENV_CLI_CONNECTION=$(cat line); cd ${folder}\n${replaced(start, { '--publish 8080:8080': '--network host' })}`,
    );
    const response = await eventually('a response', () =>
      engine.sh('curl -fsS --noproxy "*" http://127.0.0.1:8080').catch(() => false),
    );
    expect(response).toBe(secret);
    expect(await engine.sh('docker exec shop cat /proc/1/environ')).not.toContain('envcli');
    expect(await engine.sh('docker inspect shop')).not.toContain(secret);
  });

  test('the job for any CI has the secret but not the connection, and its log hides the secret', async () => {
    const prepare = 'export ENV_CLI_CONNECTION=$(cat line) npm_config_prefix=~/npm PATH=~/npm/bin:$PATH; cd job';
    const job = replaced(examplesOf('Any CI', ['job']).job, { 'https://env.example.com': member.url });
    const variables = { npm_config_cafile: member.caFile, npm_config_audit: 'false', npm_config_update_notifier: 'false' };
    expect(await engine.sh(`${prepare}\n${job}`, variables)).toContain(`*** [] ${secret.length}\n`);
  });

  test('an application goes from its .env file through the trial to a container', async () => {
    const steps = ['Import your .env file', 'Run your application']
      .flatMap((heading) => blocksOf('docs/guide/first-steps.md', heading))
      .flatMap(({ language, input }) => (language === 'ini' ? [] : input))
      .join('');
    const endpoint = 'export ENV_CLI_ENDPOINT=127.0.0.1:7471';
    const trial = 'env-cli start --api-port 7471 --peer-port 7481 --http-port 7491 --metrics-port 9190 >trial.log 2>&1 &';
    expect(await inTrial(`${trial}\n${endpoint}; cd node\n${steps}`)).toContain(`\n${secret}\n`);
    for (const flag of ['', replaced(commandOf('--program-url'), { 7391: '7491' })]) {
      const container =
        'docker run --rm --network host --add-host host.docker.internal:127.0.0.1 --env ENV_CLI_CONNECTION shop printenv KEY';
      const script = [
        endpoint,
        'env-cli set shop/prod --create KEY=trial',
        replaced(connect, { '-o connection': `-o connection ${flag}` }),
        container,
      ];
      expect(await inTrial(script.join('\n'))).toMatch(/^trial$/m);
    }
  });
});
