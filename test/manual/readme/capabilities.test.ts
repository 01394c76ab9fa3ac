import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';

import { loadProgram } from '../../../apps/cli/src/program.ts';
import { optionKeys, optionOf } from '../../../apps/server/src/base/options/table.ts';

const read = (path: string): string => readFileSync(path, 'utf8');
const rows = read('docs/reference/capabilities.md')
  .match(/^\|.*/gm)!
  .map((line) => line.split(/ *\| */).slice(1, -1));
const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
const sink = { write: () => true };
const createProgram = await loadProgram();
const cli = createProgram({ io: { stdout: sink, stderr: sink, env: {} }, color: 'never' } as never);

/** The verbs, flags, scripts and files of a command that do not exist. */
function unknownWords(line: string): string[] {
  const [program, ...words] = line.split(' ');
  const flags = words.filter((word) => /^--?\w/.test(word) && word !== '--help');
  const files = words.filter((word) => word.startsWith('deploy/') && !existsSync(word));
  if (program === 'env-cli') {
    let command = cli;
    while (/^[a-z-]+$/.test(words[0] ?? '') && command.commands.length > 0) {
      const verb = words.shift()!;
      const next = command.commands.find((each) => each.name() === verb);
      if (next === undefined) return [verb];
      command = next;
    }
    return [
      ...files,
      ...flags.filter((flag) => ![...cli.options, ...command.options].some(({ long, short }) => flag === long || flag === short)),
    ];
  }
  if (program === 'env-cli-server')
    return [
      ...files,
      ...flags.filter((flag) => flag !== '--config' && !optionKeys.some((key) => flag === `--${optionOf(key).flag}`)),
    ];
  if (program === 'env-cli-run') return flags.filter((flag) => !read('docs/programs/env-cli-run.md').includes(flag));
  if (program === 'npm')
    return Object.hasOwn(scripts, words[1]!)
      ? flags.filter((flag) => !read('docs/reference/performance.md').includes(flag))
      : [words[1]!];
  return ['kubectl', 'helm', 'consul', 'sh', 'otelcol-contrib'].includes(program!) ? files : [program!];
}

test('each command in docs/reference/capabilities.md exists, with its flags and files', () => {
  const commands = rows.flatMap(([, cell]) => [...cell!.matchAll(/`([^`]+)`/g)].map(([, line]) => line!));
  expect(commands.length).toBeGreaterThan(50);
  expect(commands.flatMap((line) => unknownWords(line).map((word) => `${word} in ${line}`))).toEqual([]);
});

test.each([
  'env-cli cloud wrong',
  'env-cli get NAME --wrong',
  'env-cli-server --wrong',
  'npm run wrong',
  'helm template deploy/wrong',
])('the check of commands refuses %s', (line) => {
  expect(unknownWords(line)).toEqual([line.split(' ').at(-1)]);
});
