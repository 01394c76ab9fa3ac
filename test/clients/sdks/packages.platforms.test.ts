import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import { beforeAll, expect, test } from '@jest/globals';

import { pathOf } from '../grpc/tools.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { go, goEnv, goFindings } from '../../support/go-checks.ts';
import { pythonEnv, pythonTools, sdksMissing } from './tools.ts';

const execute = promisify(execFile);
const buildMsMax = 600_000;

const tracked = (pattern: string): string[] =>
  execFileSync('git', ['ls-files', pattern], { encoding: 'utf8' }).trim().split('\n');

function blocksOf(page: string, language: string): string[] {
  const blocks = [...readFileSync(`docs/programs/${page}.md`, 'utf8').matchAll(/^```(\w+)\n(.*?)^```/gms)];
  return blocks.filter((block) => block[1] === language).map((block) => block[2]!);
}

describeWhere('the checks of Python and Go', sdksMissing, () => {
  test.each([
    ['ruff accepts all Python files', '.', ['ruff', 'check', '--no-cache', ...tracked('*.py')]],
    ['the Python SDK is formatted', 'sdk/python', ['ruff', 'format', '--no-cache', '--diff']],
    ['mypy accepts the Python SDK and its tests', 'sdk/python', ['mypy', '--strict', '--cache-dir', resolve('.cache/mypy')]],
    ['the unit tests of the Python SDK pass', 'sdk/python', ['unittest', 'discover', 'tests']],
  ])(
    '%s',
    (_title, cwd, args) => {
      const { status, stdout, stderr } = spawnSync(pathOf(pythonTools())!, ['-m', ...args], {
        cwd,
        env: pythonEnv,
        encoding: 'utf8',
      });
      expect(status === 0 ? 'passed' : stdout + stderr).toBe('passed');
    },
    buildMsMax,
  );

  test('the Python SDK has the version of the package', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string };
    expect(readFileSync('sdk/python/pyproject.toml', 'utf8')).toContain(`\nversion = "${version}"\n`);
  });

  test('all Go files are formatted', async () => {
    expect((await execute('gofmt', ['-l', ...tracked('*.go')])).stdout).toBe('');
  });

  test(
    'the Go SDK passes go vet and its unit tests',
    async () => {
      expect(await goFindings('sdk/go')).toBe('');
      expect(await go('sdk/go', 'test', '-vet=off', '.', './internal/identity')).toMatch(/^ok/);
    },
    buildMsMax,
  );
});

describeWhere('the pages of the SDKs', sdksMissing, () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await useCluster({ access: true, http: true });
    symlinkSync(resolve('.'), join(cluster.folder, 'env-cli'));
  });

  /** Installs the SDK into a project beside the clone, and runs all examples as one program. Its last one waits for a deletion. */
  async function outputOf(page: string, file: string, command: string, prelude: string): Promise<string> {
    const cwd = mkdtempSync(join(cluster.folder, 'project-'));
    writeFileSync(join(cwd, file), blocksOf(page, page).join('\n'));
    const inherited = Object.entries(process.env).filter(([name]) => !/^(?:ENV_CLI_|PORT$|LOG_LEVEL$)/.test(name));
    const env = { ...Object.fromEntries(inherited), ...goEnv };
    const [connect = '', install = ''] = blocksOf(page, 'sh');
    const admin = [...Object.entries(cluster.admin.env).map((pair) => pair.join('=')), ...cliCommand];
    const setUp = connect.replaceAll('env-cli ', `env '${admin.join("' '")}' `) + install;
    const script = [prelude, `{ ${setUp} } >&2`, `exec ${command}`].join('\n');
    const child = spawn('sh', ['-ec', script], { cwd, env, timeout: buildMsMax });
    const closed = once(child, 'close');
    let [output, log] = ['', ''];
    child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    for await (const line of createInterface(child.stdout)) {
      output += `${line}\n`;
      if (line === 'level: info') await cluster.client.environments.set('payments/prod', { LOG_LEVEL: 'debug' });
      if (line === 'level: debug') await cluster.client.environments.delete('payments/prod');
    }
    return (await closed)[0] === 0 ? output : log;
  }

  test(
    'the examples of docs/programs/python.md work with the installed package',
    async () => {
      const prelude = `export PATH="${dirname(pathOf(pythonTools())!)}:$PATH" PYTHONPATH=packages
      pip() { python -m pip "$@" --no-index --no-deps --no-build-isolation --target packages; }`;
      expect(await outputOf('python', 'main.py', 'python -u main.py', prelude)).toBe(
        'info\n8081\nTrue 20\npayments/prod\nENVIRONMENT_NOT_FOUND\nlevel: info\nlevel: debug\nstopped: deleted\n',
      );
    },
    buildMsMax,
  );

  test(
    'the examples of docs/programs/go.md work in another module',
    async () => {
      expect(await outputOf('go', 'main.go', 'go run .', 'export GOPROXY=off; go mod init example')).toBe(
        'info\ntrue\npayments/prod\nlevel: info\nlevel: debug\nstopped: deleted\n',
      );
    },
    buildMsMax,
  );
});
