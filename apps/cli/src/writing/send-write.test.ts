import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { useFolder } from '../../../../test/kit/folder.ts';
import { ChangeRequests, Regions } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../testing/fake-member.ts';
import { run, type RunOptions } from '../testing/run-program.ts';
import { lineWriterLimits } from '../verbs/import/line-writer.ts';

let member: FakeMember;
beforeEach(async () => {
  const handlers = {
    'Environments.History': () => ({}),
    'Environments.Preview': () => ({ consequences: {} }),
    'Environments.Write': () => ({ changed: true, revision: 5n }),
  };
  member = await FakeMember.start(handlers, [ChangeRequests, Regions]);
});
afterEach(() => member.stop());

const cli = (line: string, options?: RunOptions) => run([...line.split(' '), '-e', member.address], options);
const methods = (): string => member.calls.map(({ method }) => method.split('.')[1]).join(' ');

test.each([
  ['set app A=1', 'Preview Write'],
  ['unset app A', 'Preview Write'],
  ['mark app A --secret', 'Preview Write History'],
  ['rollback app 3', 'History Preview Write Get'],
])('%s makes only the calls %s', async (line, calls) => {
  expect([(await cli(line)).exitCode, methods()]).toEqual([0, calls]);
});

test('a large import of JSON Lines previews only its first writes', async () => {
  const { unlistedWritesMax, writeEnvironmentsMax } = lineWriterLimits;
  const lines = Array.from(
    { length: 3 * unlistedWritesMax * writeEnvironmentsMax },
    (_, at) => `{"name":"e${at}","variables":{"A":"1"}}`,
  );
  member.handlers['ChangeRequests.List'] = () => ({});
  member.handlers['Regions.List'] = () => ({});
  const { exitCode } = await cli('import - --format jsonl', { stdin: lines.join('\n') });
  expect([exitCode, methods().match(/Preview/g)?.length]).toEqual([0, unlistedWritesMax]);
});

test('a denied write is reported once, and makes one denied call', async () => {
  for (const method of ['Preview', 'Write'])
    member.handlers[`Environments.${method}`] = () => new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'denied');
  expect((await cli('set app A=1')).stderr).toMatch(/^env-cli: .*\n$/);
  expect(methods()).toBe('Preview');
});

function warnOf(...codes: readonly string[]): void {
  const warnings = codes.map((code) => ({ code, variables: ['A'], message: 'Careful.', needsConfirmation: true }));
  member.handlers['Environments.Preview'] = () => ({ consequences: { warnings } });
}

test.each([
  ['unset app A', ['MIRROR_DELETES_OBJECT']],
  ['delete app', ['MIRROR_DELETES_OBJECT']],
  ['set app A=1', ['ROTATED_VARIABLE']],
  ['set app A=1', ['LATER_CODE']],
  ['mark app A --no-secret', ['SECRET_BECOMES_PLAIN', 'MIRROR_CHANGES']],
  ['rollback app 3 --include-rotated', ['ROTATED_VARIABLE', 'MIRROR_DELETES_OBJECT']],
])('in a script, %s needs --yes after the warnings %j', async (line, codes) => {
  warnOf(...codes);
  expect(await cli(line)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/^Careful\.\n.*add --yes/s) });
  expect(methods()).not.toContain('Write');
  expect([(await cli(`${line} --yes`)).exitCode, methods()]).toEqual([0, expect.stringContaining('Write')]);
});

test.each([
  ['mark app A --no-secret', 'SECRET_BECOMES_PLAIN'],
  ['rollback app 3 --include-rotated', 'ROTATED_VARIABLE'],
])('in a script, %s needs no --yes for %s, because it names that effect', async (line, code) => {
  warnOf(code);
  expect([(await cli(line)).exitCode, methods()]).toEqual([0, expect.stringContaining('Write')]);
});

test.each([
  ['in a script', {}],
  ['on a terminal', { stdinIsTerminal: true, stderrIsTerminal: true }],
])('%s, an import of a large folder with --replace deletes adopted objects only with --yes', async (_where, options) => {
  const folder = useFolder();
  for (let at = 0; at <= 20; at++) writeFileSync(join(folder, `${at}.env`), 'B=1');
  member.handlers['Environments.Get'] = ({ name }) => ({ environment: { name, variables: [{ name: 'A', value: '1' }] } });
  warnOf('MIRROR_DELETES_OBJECT');
  const line = `import ${folder} app/ --create --replace`;
  expect(await cli(line, options)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('add --yes') });
  expect(member.writes).toHaveLength(0);
  expect([(await cli(`${line} --yes`, options)).exitCode, member.writes.length]).toEqual([0, 21]);
});

test('the pager does not hold back the question of a rollback', async () => {
  const warnings = [{ code: 'LATER_CODE', message: 'Careful.', needsConfirmation: true }];
  member.handlers['Environments.Preview'] = () => ({ consequences: { warnings } });
  let shown = '';
  const stdin = (async function* answer() {
    yield shown.startsWith('Careful.\nContinue') ? 'y\n' : 'n\n';
  })();
  const terminal = { stdinIsTerminal: true, stdoutIsTerminal: true, stderrIsTerminal: true, rows: 24, env: { PAGER: 'more' } };
  expect(await cli('rollback app 3', { ...terminal, stdin, onMessage: (text) => (shown = text) })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('[y/N]'),
  });
});

test('an import of JSON Lines says first that its search for rotations has reached its limit', async () => {
  member.handlers['Environments.List'] = () => ({ nextPageToken: `page-${member.calls.length}` });
  expect(await cli('import - --format jsonl', { stdin: '{"name":"app","variables":{"A":"1"}}' })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^Could not check .* rotated variables: the namespace is too large/),
  });
});
