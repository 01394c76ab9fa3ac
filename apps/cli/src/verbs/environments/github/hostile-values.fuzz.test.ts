import { expect } from '@jest/globals';
import * as fc from 'fast-check';

import { fuzz } from '../../../../../../test/support/fuzz.ts';
import { FakeRunner, variablesOfEnvFile } from '../../../testing/fake-runner.ts';
import { formatEnvFile } from './env-file.ts';
import { formatMaskCommands } from './mask-commands.ts';

const piece = fc.oneof(
  fc.constantFrom('\n', '\r', '\r\n', ' ', '\t', '\u0085', '\u2028', '\uFEFF', '\u0301', '\u200D', '\u0E33', '\u{1F3FB}'),
  fc.constantFrom('%', '%0A', '%0D', '%25', '::', '::error::', '##[error]', '::stop-commands::x', '=', '<<', 'ADDED=1', 'A<<B'),
  fc.constantFrom('\nENV_CLI_END_0_\n', '\r\nENV_CLI_END_1_\r\n', 'ENV_CLI_END_0_', 'db://u:', '@host', 'password='),
  fc.string({ unit: 'binary', maxLength: 4 }),
);
const values = fc.array(
  fc.array(piece, { maxLength: 8 }).map((pieces) => pieces.join('')),
  { maxLength: 4 },
);

fuzz('the runner reads exactly the exported variables from $GITHUB_ENV', fc.tuple(values, fc.boolean()), ([all, isWindows]) => {
  const variables = all.map((value, at) => ({ name: `V${at}`, value }));
  const text = formatEnvFile(variables, isWindows ? '\r\n' : '\n');
  expect(variablesOfEnvFile(text, { isWindows })).toEqual(variables.map(({ name, value }) => [name, value]));
});

fuzz('the runner logs no mask, executes no other command, and hides each line with content', values, (secrets) => {
  const runner = new FakeRunner();
  runner.readOutput(`no line break${formatMaskCommands(secrets, [])}`);
  expect(runner.logged).toEqual(['no line break']);
  expect([...runner.commands].filter((command) => command !== 'add-mask')).toEqual([]);
  for (const line of secrets
    .flatMap((secret) => secret.split(/[\r\n]/))
    .filter((each) => /[^[\]{}(),;\p{White_Space}-]/u.test(each)))
    expect(runner.masked(line)).toMatch(/^\p{White_Space}*(\*\*\*)?\p{White_Space}*$/u);
});
