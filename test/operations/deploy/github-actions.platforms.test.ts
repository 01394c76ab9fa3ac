import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';

import { beforeAll, expect, jest, test } from '@jest/globals';
import { parse, stringify } from 'yaml';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { attemptProgram } from '../../kit/program.ts';
import { describeWhere, linuxMissing, missingOf } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { replaced } from '../../support/examples.ts';
import { packedFile } from '../../support/packed.ts';
import { blocksOf } from '../../support/page-blocks.ts';

jest.setTimeout(600_000);

function examplesOf(page: string, language: string): string[] {
  return blocksOf(`docs/${page}`, 'GitHub Actions').flatMap((block) => (block.language === language ? block.input : []));
}

function programOf(requirement: string): string {
  const found = condaPrograms(requirement);
  if ('missing' in found) throw new Error(found.missing);
  return join(found.bin, requirement.split('=')[0]!);
}

const [pageWorkflow, runSteps] = examplesOf('programs/container-recipes.md', 'yaml') as [string, string];
// The job runs offline, with the file that a server offers.
const exportWorkflow = replaced(pageWorkflow, { 'https://env.example.com/env-cli.tgz': './ci/env-cli-slim-*.tgz' });
const frame = parse(exportWorkflow);
const runWorkflow = stringify({ ...frame, jobs: { deploy: { ...frame.jobs.deploy, ...parse(runSteps) } } }, { lineWidth: 0 });

const plain = {
  LEVEL: 'info',
  EMPTY: '',
  NOTE: 'one\nENV_CLI_END_0_\nADDED=1\nEOF\nADDED<<EOF\n::set-env name=ADDED::1\n##[set-env name=ADDED;]1\n',
};
const secrets = {
  DB_URL: 'postgres://shop:tiger%40stripes@db/shop',
  KEY: 'tiger-first\n  tiger-second 100%\nADDED=tiger',
  ODD: 'tiger: a b ##[error]c',
  PIN: 'Zq7',
  COLONS: ':tiger-left::tiger-right ::error::tiger-end',
};
const assignments = (values: object): string[] => Object.entries(values).map((entry) => entry.join('='));
/** Records its variables. With `LEAK`, it prints the secrets, their lines and a password. */
const deployScript = `#!/usr/bin/env node
const { env } = process;
require('node:fs').writeFileSync(env.RECORD, JSON.stringify(env));
if (env.LEAK) for (const text of [env.DB_URL, env.KEY, env.ODD, env.PIN, 'tiger@stripes'])
  for (const line of text.split('\\n')) console.log('leak: ' + line.trim());
if (env.LEAK) console.log('pieces: ' + env.COLONS);
`;

describeWhere('the workflows of the manual in act', linuxMissing ?? missingOf('micromamba', 'go'), () => {
  let folder: string;
  const github = new TestIssuer('https://token.actions.githubusercontent.com');
  let connection: string;
  let token = '';
  /** A contract fake of the service from which a job gets its token. */
  const tokenService = createServer(({ headers, url }, response) => {
    const isValid = headers.authorization === 'Bearer of-the-job' && url === '/?api-version=2.0&audience=env-cli';
    response.writeHead(isValid ? 200 : 401).end(JSON.stringify({ value: token }));
  });

  /** Runs the steps on this machine. `variables` are those of `./deploy`, or null if it has not run. */
  async function job(workflow: string, environment: string, ...flags: string[]) {
    token = await github.sign({ environment, repository_owner_id: '1234', repository_id: '5678' });
    const record = join(folder, 'record.json');
    rmSync(record, { force: true });
    writeFileSync(join(folder, 'workflow.yml'), workflow);
    const env = {
      HOME: folder,
      PATH: `${folder}/npm/bin:${process.env['PATH']}`,
      RECORD: record,
      npm_config_prefix: join(folder, 'npm'),
      npm_config_offline: 'true',
      ACT_DISABLE_VERSION_CHECK: '1',
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'of-the-job',
      ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${(tokenService.address() as AddressInfo).port}/?api-version=2.0`,
      // act would otherwise look for the socket of a Docker engine.
      DOCKER_HOST: `unix://${folder}/no-engine`,
    };
    const local = '-P ubuntu-latest=-self-hosted --no-cache-server --action-offline-mode'.split(' ');
    const addresses = ['--artifact-server-addr=127.0.0.1', '--cache-server-addr=127.0.0.1'];
    const words = [
      'push',
      '-W',
      join(folder, 'workflow.yml'),
      ...local,
      ...addresses,
      `--var=ENV_CLI_CONNECTION=${connection}`,
      ...flags,
    ];
    const { exitCode, output: log } = await attemptProgram([programOf('act=0.2.87'), ...words], {
      cwd: join(folder, 'repository'),
      env,
    });
    expect(log).not.toContain(token);
    const variables = existsSync(record) ? (JSON.parse(readFileSync(record, 'utf8')) as Record<string, string>) : null;
    return { hasPassed: exitCode === 0, log, variables };
  }

  /**
   * When a step fails, act closes the step's terminal without reading it to the end, so the last lines can be lost.
   * Here the steps write their errors to a file instead, which is appended to the log without masking.
   */
  async function failingJob(workflow: string, environment: string) {
    const [errorFile, startupFile] = [join(folder, 'errors.txt'), join(folder, 'redirect-errors.sh')];
    writeFileSync(errorFile, '');
    writeFileSync(startupFile, `exec 2>>'${errorFile}'\n`);
    const result = await job(workflow, environment, `--env=BASH_ENV=${startupFile}`);
    const errors = readFileSync(errorFile, 'utf8');
    expect(errors).not.toContain(token);
    return { ...result, log: result.log + errors };
  }

  beforeAll(async () => {
    const cluster = await useCluster({ tls: true, http: true, admin: 'root' });
    const { admin } = cluster;
    folder = cluster.folder;
    const repository = join(folder, 'repository');
    const [slim, launcher] = await Promise.all([packedFile('slim'), buildEnvCliRun(), github.replaceKeys('first', 'RS256')]);
    mkdirSync(join(repository, 'ci'), { recursive: true });
    for (const file of [slim, launcher]) copyFileSync(file, join(repository, 'ci', basename(file)));
    writeFileSync(join(repository, 'deploy'), deployScript, { mode: 0o755 });
    writeFileSync(join(folder, 'keys.json'), JSON.stringify(github.keySet));
    await once(closedAtEnd(tokenService).listen(0, '127.0.0.1'), 'listening');

    connection = (await admin.run('invite -o connection')).stdout.trim();
    await admin.run(['create', 'payments/prod', ...assignments(plain)]);
    await admin.run(['set', 'payments/prod', '--secret', ...assignments(secrets)]);
    // With its own keys, the member does not call GitHub.
    const trust = replaced(examplesOf('security/identities.md', 'sh')[0]!, {
      '--preset github': `--preset github --keys ${folder}/keys.json`,
    });
    await admin.runAll(...trust.trim().split('\n'), 'access grant root admin', 'access on --force');
  });

  test.each([
    ['export', exportWorkflow],
    ['env-cli-run', runWorkflow],
  ])('the workflow with %s passes actionlint', (_program, input) => {
    const { status, stdout, stderr } = spawnSync(programOf('actionlint=1.7.12'), ['-'], { input, encoding: 'utf8' });
    expect([status, stdout + stderr]).toEqual([0, '']);
  });

  test('after export, a later step has exactly the variables, and the log has no secret that it prints', async () => {
    const { hasPassed, log, variables } = await job(exportWorkflow, 'production', '--env=LEAK=1');
    expect([hasPassed, log]).toEqual([true, expect.stringContaining('8 variables of payments/prod, with 5 masked secrets')]);
    expect(variables).toMatchObject({ ...plain, ...secrets });
    expect(['ADDED', 'ENV_CLI_TOKEN'].filter((name) => name in variables!)).toEqual([]);
    expect(log.match(/leak: .*/g)).toEqual(Array.from({ length: 7 }, () => 'leak: ***'));
    expect(log).toContain('pieces: :***::*** ::***::***');
    expect(log).not.toMatch(/tiger|Zq7/);
  });

  test('with env-cli-run, the command of a step has the variables, but not the token', async () => {
    const { hasPassed, log, variables } = await job(runWorkflow, 'production');
    expect([hasPassed, log]).toEqual([true, expect.not.stringContaining('tiger')]);
    expect(variables).toMatchObject({ ...plain, ...secrets });
    expect(Object.values(variables!)).not.toContain(token);
  });

  test.each([
    ['export', exportWorkflow],
    ['env-cli-run', runWorkflow],
  ])('with %s, a job of another environment of GitHub fails before it deploys', async (_program, workflow) => {
    const log = expect.stringContaining('github:5678/environment/staging');
    expect(await failingJob(workflow, 'staging')).toEqual({ hasPassed: false, log, variables: null });
  });

  test('a job that redirects export to $GITHUB_ENV fails without a secret in its log', async () => {
    const workflow = replaced(exportWorkflow, { '-o github-actions': '-o github-actions >> "$GITHUB_ENV"' });
    const { hasPassed, log, variables } = await failingJob(workflow, 'production');
    expect([hasPassed, log, variables]).toEqual([false, expect.stringContaining('it writes to $GITHUB_ENV itself'), null]);
    expect(log).not.toContain('tiger');
  });
});
