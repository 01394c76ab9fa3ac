import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { pathOf } from '../grpc/tools.ts';
import { HttpUser } from '../../api/http/requests.ts';
import { ServedApi } from '../../api/http/served-api.ts';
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
  let api: ServedApi;
  beforeAll(async () => {
    api = await ServedApi.start();
    symlinkSync(resolve('.'), join(api.folder, 'env-cli'));
  });
  afterAll(() => api.close());

  async function write(action: object): Promise<void> {
    const request = { operations: [{ environment: 'payments/prod', ...action }] };
    expect((await new HttpUser(api.origin).call('Environments/Write', request)).status).toBe(200);
  }

  /** Installs the SDK into a project beside the clone, and runs all examples as one program. Its last one waits for a deletion. */
  async function outputOf(page: string, file: string, command: string, prelude: string): Promise<string> {
    const variables = [
      { name: 'LOG_LEVEL', value: 'info' },
      { name: 'PORT', value: '8080' },
      { name: 'STRIPE_KEY', value: 'planted', secret: true },
    ];
    await write({ set: { variables, createIfAbsent: true } });
    const cwd = mkdtempSync(join(api.folder, 'project-'));
    writeFileSync(join(cwd, file), blocksOf(page, page).join('\n'));
    const inherited = Object.entries(process.env).filter(([name]) => !/^(?:ENV_CLI_|PORT$|LOG_LEVEL$)/.test(name));
    const env = { ...Object.fromEntries(inherited), ...goEnv };
    const script = [prelude, `{ ${blocksOf(page, 'sh')[0]} } >&2`, `ENV_CLI_URL=${api.origin} exec ${command}`].join('\n');
    const child = spawn('sh', ['-ec', script], { cwd, env, timeout: buildMsMax });
    const closed = once(child, 'close');
    let [output, log] = ['', ''];
    child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    for await (const line of createInterface(child.stdout)) {
      output += `${line}\n`;
      if (line === 'level: info') await write({ set: { variables: [{ name: 'LOG_LEVEL', value: 'debug' }] } });
      if (line === 'level: debug') await write({ delete: {} });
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
