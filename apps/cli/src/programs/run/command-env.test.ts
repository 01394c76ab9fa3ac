import { expect, test } from '@jest/globals';

import { commandEnvOf, type CommandEnvFlags } from './command-env.ts';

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
