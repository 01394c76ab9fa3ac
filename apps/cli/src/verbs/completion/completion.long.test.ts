import { execFile, spawnSync } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { describeWhere } from '../../../../../test/support/capability.ts';
import { shells, type Shell } from './shell-scripts.ts';
import { run } from '../../testing/run-program.ts';
import { FakeMember } from '../../testing/fake-member.ts';

const names = ['payments/dev', 'payments/prod', 'shop/prod'];
/** Long enough for a busy machine. The tests check the candidates, not the time limit. */
const longTimeout = { ENV_CLI_COMPLETION_TIMEOUT: '1m' };

let fakeMember: FakeMember;
const folder = useFolder();

beforeAll(async () => {
  fakeMember = await FakeMember.start({
    'Environments.List': ({ prefix, namespace }) => ({
      environments: names.filter((name) => namespace !== 'empty' && name.startsWith(prefix)).map((name) => ({ name })),
      listRevision: 1n,
    }),
    'Environments.Get': () => ({ environment: { name: 'e', variables: [{ name: 'DB_URL' }, { name: 'KEY', secret: true }] } }),
    'Mirrors.List': () => ({ mirrors: [{ name: 'files' }] }),
  });
  // The completion scripts run the command `env-cli` from PATH.
  const main = fileURLToPath(new URL('../../main.ts', import.meta.url));
  const program = join(folder, 'env-cli');
  writeFileSync(
    program,
    `#!/bin/sh\nexec '${process.execPath}' --disable-warning=ExperimentalWarning --conditions=@env-cli/source '${main}' "$@"\n`,
  );
  chmodSync(program, 0o700);
});
afterAll(() => {
  fakeMember.stop();
});

/** `words`: the command line without the program name. The last word is incomplete. */
async function candidatesFor(...words: readonly string[]): Promise<readonly string[]> {
  const { stdout, stderr, exitCode } = await run(['__complete', '--', ...words], {
    env: { ENV_CLI_ENDPOINT: fakeMember.address, ...longTimeout },
  });
  expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 });
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split('\t')[0]!);
}

describe('completion', () => {
  test.each<[string, readonly string[], readonly string[]]>([
    ['a verb', ['mi'], ['mirror']],
    ['a subcommand', ['mirror', 'c'], ['create']],
    ['an environment', ['get', 'pay'], ['payments/dev', 'payments/prod']],
    ['an environment after flags', ['get', '--reveal', '--revision', '3', 'shop'], ['shop/prod']],
    ['a variable of the environment', ['get', 'payments/prod', 'D'], ['DB_URL']],
    ['a variable to set', ['set', 'payments/prod', ''], ['DB_URL=', 'KEY=']],
    ['no candidate for a value', ['set', 'payments/prod', 'DB_URL=x'], []],
    ['an option', ['get', '--rev'], ['--revision', '--reveal']],
    ['a global option', ['get', '--col'], ['--color']],
    ['the value of an option', ['get', '-o', 'y'], ['yaml']],
    ['the value of an option after =', ['get', '--output=j'], ['--output=json']],
    ['a mirror', ['mirror', 'status', ''], ['files']],
    ['a shell', ['completion', 'z'], ['zsh']],
    ['files', ['import', ''], [':files']],
    ['the command of run', ['run', 'payments/prod', '--', ''], [':files']],
    ['no hidden verb', ['__'], []],
    ['names from the cluster that the command line selects', ['-n', 'empty', 'get', ''], []],
  ])('completion offers %s', async (_what, words, expected) => {
    expect([...(await candidatesFor(...words))].toSorted()).toEqual([...expected].toSorted());
  });

  test('completion offers no names and prints no error if the cluster is unavailable', async () => {
    const env = { ENV_CLI_ENDPOINT: '127.0.0.1:1', ENV_CLI_COMPLETION_TIMEOUT: '200ms' };
    expect(await run(['__complete', '--', 'get', ''], { env })).toEqual({ exitCode: 0, stdout: '', stderr: '' });
  });
});

/** Commands that ask each shell for the completions of a line, as the Tab key does. */
const completionCommands: Readonly<Record<Shell, (line: string) => readonly string[]>> = {
  bash: (line) => [
    '--norc',
    '-c',
    `source <(env-cli completion bash)
COMP_LINE=$1; COMP_POINT=\${#1}
_env_cli_complete env-cli
printf '%s\\n' "\${COMPREPLY[@]}"`,
    'bash',
    line,
  ],
  zsh: (line) => [
    '-f',
    '-c',
    `autoload -Uz compinit; compinit -u -d "$HOME/.zcompdump"; source <(env-cli completion zsh)
_describe() { local name=\${@[(i)-V]}; local -a values; values=("\${(@P)\${@[3]}}"); print -rl -- "\${(@)\${values[@]%%:*}}" }
_files() { print -r -- :files }
words=("\${(@s: :)1}"); CURRENT=\${#words}
_env_cli`,
    'zsh',
    line,
  ],
  fish: (line) => ['--no-config', '-c', `env-cli completion fish | source; complete -C ${JSON.stringify(line)}`],
};

const missing = (shell: Shell): string | null => (spawnSync(shell, ['--version']).error ? `there is no ${shell}` : null);

for (const shell of shells)
  describeWhere(`completion in ${shell}`, missing(shell), () => {
    test.each([
      ['env-cli mirror cre', ['create']],
      ['env-cli get payments/', ['payments/dev', 'payments/prod']],
      ['env-cli get payments/prod ', ['DB_URL', 'KEY']],
      ['env-cli get -o ', ['table', 'json', 'yaml', 'dotenv', 'shell']],
    ])('%j offers %j', async (line, expected) => {
      const env = {
        ...process.env,
        PATH: `${folder}:${process.env['PATH']}`,
        HOME: folder,
        ENV_CLI_ENDPOINT: fakeMember.address,
        ...longTimeout,
      };
      const { stdout, stderr } = await promisify(execFile)(shell, [...completionCommands[shell](line)], { env });
      const words = stdout
        .split('\n')
        .filter((each) => each !== '')
        .map((each) => each.split('\t')[0]);
      expect({ stderr, words: words.toSorted() }).toEqual({ stderr: '', words: [...expected].toSorted() });
    });
  });
