import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { commandEnvOf, type CommandEnvFlags, identityVariables } from './command-env.ts';

const sources = Object.entries({ base: { A: 'base', B: 'base' }, dev: { B: 'dev', PATH: 'dev' } }).map(
  ([environment, values]) => ({
    name: environment,
    variables: Object.entries(values).map(([name, value]) => ({ name, value })),
  }),
);
const local = { A: '', PATH: 'local' };

test.each<[CommandEnvFlags, object]>([
  [{}, { A: 'base', B: 'dev', PATH: 'dev' }],
  [
    { only: ['A'], refuseCodeVariables: true },
    { A: 'base', PATH: 'local' },
  ],
  [
    { preserveEnv: true, refuseCodeVariables: true },
    { A: '', B: 'dev', PATH: 'local' },
  ],
  [{ preserveNames: ['PATH', 'B'] }, { A: 'base', B: 'dev', PATH: 'local' }],
])('with %j, the command of run gets %j', (flags, env) => {
  expect(commandEnvOf(local, sources, flags, []).env).toEqual(env);
});

test.each<[string, CommandEnvFlags, object, string[]]>([
  ['A_FILE', { only: ['B'] }, { A_FILE: '/f', B: 'dev', PATH: 'local' }, ['base']],
  ['A', { only: ['A'] }, { A: '/f', PATH: 'local' }, ['base']],
  ['A_FILE', { only: ['A_FILE'], preserveEnv: true }, { ...local, A_FILE: '/f' }, ['']],
  ['A', { only: ['A'], preserveEnv: true }, local, []],
])('with --secret-file %s=A and %j, the command gets %j and the files %j', (pathVariable, flags, expected, contents) => {
  const { env, files } = commandEnvOf(local, sources, flags, [{ variable: 'A', pathVariable, path: '/f' }]);
  expect([env, [...files.values()]]).toEqual([expected, contents]);
});

test('run refuses a missing variable, and a secret file that loads code', () => {
  expect(() => commandEnvOf(local, sources, { only: ['A', 'C'] }, [])).toThrow('no variable C in base or dev');
  const file = { variable: 'A', pathVariable: 'KUBECONFIG', path: '/f' };
  expect(() => commandEnvOf(local, sources, { refuseCodeVariables: true }, [file])).toThrow('base sets KUBECONFIG');
});

test('the command of run gets the identity only with --pass-token, or from its environment', () => {
  const identity = { ENV_CLI_CONNECTION: 'line', ENV_CLI_TOKEN_FILE: '/token', ENV_CLI_NAMESPACE: 'team' };
  const own = [{ name: 'a', variables: [{ name: 'ENV_CLI_CONNECTION', value: 'own' }] }];
  expect(commandEnvOf(identity, [], {}, []).env).toEqual({ ENV_CLI_NAMESPACE: 'team' });
  expect(commandEnvOf(identity, [], { passToken: true }, []).env).toEqual(identity);
  expect(commandEnvOf(identity, own, { preserveEnv: true }, []).env).toMatchObject({ ENV_CLI_CONNECTION: 'own' });
});

test('run and env-cli-run remove the same variables', () => {
  const line = /identityNames = .*/.exec(readFileSync('sdk/go/cmd/env-cli-run/variables.go', 'utf8'))![0];
  expect(line.match(/ENV_CLI_\w+/g)).toEqual(identityVariables);
});
