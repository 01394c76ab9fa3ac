import { expect, test } from '@jest/globals';

import { commandsOf, parseLine } from '../testing/command-tree.ts';
import { run } from '../testing/run-program.ts';
import { verbGroupsOf, visibleVerbs } from './verb-groups.ts';

const help = async (line: string): Promise<string> =>
  (await run(line.split(' '), { stdoutIsTerminal: true, columns: 80 })).stdout;

test('the first 24 lines of the help show valid commands that read, change and run', async () => {
  const screen = (await help('--help')).split('\n').slice(0, 24).join('\n');
  const verbs = screen.match(/(?<=^ {2})\S.*?(?= {2})/gm)!.map((line) => parseLine(line).verb);
  expect(verbs.join(' ')).toBe('list get history diff create set unset edit import rollback run');
});

test.each(['--help', 'help', 'help verbs'])('%s names each verb within 80 columns', async (line) => {
  const text = await help(line);
  expect(text).not.toMatch(/.{81}/);
  for (const verb of visibleVerbs(commandsOf()[0]!)) expect(text).toMatch(new RegExp(`[ ,] ${verb.name()}[ ,\n]`));
});

test('each visible verb is in exactly one group of the help', () => {
  const program = commandsOf()[0]!;
  const grouped = verbGroupsOf(program).flatMap(({ verbs }) => verbs.map((verb) => verb.name()));
  expect(grouped.toSorted()).toEqual(
    visibleVerbs(program)
      .map((verb) => verb.name())
      .toSorted(),
  );
});

test('each help refers to help options instead of listing the options of the connection', async () => {
  const parts: string[] = [];
  for (const command of commandsOf(parts)) {
    command.outputHelp();
    const text = parts.splice(0).join('');
    expect(text).toContain('help options');
    expect(text).not.toContain('--endpoint <');
  }
  expect(await help('help options')).toContain('--endpoint <');
});

test('the verbs of cloud refer to mirror create for the options of a target', async () => {
  expect(await help('cloud get --help')).toContain("Options of the target:\n  See 'env-cli help mirror create'.\n\n");
  expect(await help('help mirror create')).toContain('--role-arn');
});

test('the help of who-am-i hides its other spelling', async () => {
  expect(await help('help whoami')).toContain('$ env-cli who-am-i');
  expect(await help('help who-am-i')).not.toContain('whoami');
});
