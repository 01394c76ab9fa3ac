import { parseEnv } from 'node:util';

import { formatExport } from '@env-cli/formats';
import { expect, test } from '@jest/globals';

import { checkCodeVariables } from './code-variables.ts';

const check = (name: string, value = '/tmp/value'): string | null => checkCodeVariables('shop', [{ name, value }], {});

test.each(
  `NODE_OPTIONS LD_PRELOAD LD_AUDIT DYLD_INSERT_LIBRARIES PATH Path HOME BASH_ENV ENV OPTIND npm_config_script_shell PYTHONWARNINGS RUBYOPT
   PERL5OPT PHPRC JAVA_TOOL_OPTIONS _JAVA_OPTIONS DOTNET_STARTUP_HOOKS ASPNETCORE_HOSTINGSTARTUPASSEMBLIES GIT_CONFIG_KEY_0 _HANDLER`.split(
    /\s+/,
  ),
)('a warning names %s, but not its value', (name) => {
  expect(check(name)).toContain(`shop sets ${name}, which can make a program load code`);
  expect(check(name)).not.toContain('/tmp/value');
});

test.each(['NODE_ENV', 'LD_SDK_KEY', 'PYTHONUNBUFFERED', 'DB_PATH', 'PATH_PREFIX', 'GIT_SHA', 'ASPNETCORE_ENVIRONMENT'])(
  '%s loads no code and causes no warning',
  (name) => expect(check(name)).toBeNull(),
);

test('ENV causes no warning if it is a plain word', () => {
  expect([check('ENV', 'production'), check('ENV', '$(id)')]).toEqual([null, expect.any(String)]);
});

test.each([
  ['BROWSER', 'none', './none'],
  ['NODE_OPTIONS', '--max-old-space-size=4096', '--max-old-space-size=4096 -r ./a.js'],
  ['NODE_OPTIONS', '--max_old_space_size=512 --max-semi-space-size=64', '--max-old-space-size=1\n--inspect'],
  ['JAVA_TOOL_OPTIONS', '-Xms256m -Xmx2G', '-Xmx2g -javaagent:a.jar'],
])('%s=%s causes no warning, and %j causes one sentence', (name, harmless, other) => {
  expect([check(name, harmless), check(name, other)]).toEqual([null, expect.stringMatching(/^[^.]+\.$/)]);
});

test('a refusal names the variables that are not allowed, and proposes an option that keeps the allowed ones', () => {
  const variables = ['LD_PRELOAD', 'NODE_OPTIONS'].map((name) => ({ name, value: 'x' }));
  const checkWith = (...allowCodeVariables: string[]): string | null =>
    checkCodeVariables('shop', variables, { refuseCodeVariables: true, allowCodeVariables });
  expect(() => checkWith('NODE_OPTIONS')).toThrow(/sets LD_PRELOAD, which .* --allow-code-variables NODE_OPTIONS,LD_PRELOAD\./);
  expect(checkWith('NODE_OPTIONS', 'LD_PRELOAD')).toBeNull();
});

test('a line of a value cannot become a variable of a dotenv file', async () => {
  const hiding = { name: 'B', value: '\nNODE_OPTIONS=--inspect\n' };
  await expect(formatExport([{ name: 'A', value: 'a b\\' }, hiding], 'dotenv')).rejects.toThrow('A cannot be written');
  await expect(formatExport([{ name: 'A', value: `'"${hiding.value}` }], 'dotenv')).rejects.toThrow('A cannot be written');
  expect(Object.keys(parseEnv(await formatExport([hiding], 'dotenv')))).toEqual(['B']);
});
