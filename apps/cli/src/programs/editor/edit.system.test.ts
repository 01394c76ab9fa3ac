import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { run as runHere, type RunResult } from '../../testing/run-program.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';

const environment = {
  name: 'payments/prod',
  modifyRevision: 12n,
  labels: { team: 'payments' },
  variables: [
    { name: 'API_KEY', secret: true, valueBytes: 6n, valueHash: 'ab' },
    { name: 'DB_URL', value: 'postgres://db', valueBytes: 13n, comment: 'the primary' },
    { name: 'LEVEL', value: 'info', valueBytes: 4n },
  ],
};

let fakeMember: FakeMember;
/** Directory where the fake editors store the files that they receive. */
let folder: string;
/** Parent directory of the private directories of the program. */
let runtime: string;

beforeAll(async () => {
  fakeMember = await FakeMember.start({});
});
afterAll(() => fakeMember.stop());
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-'));
  runtime = mkdtempSync(join(tmpdir(), 'env-cli-'));
  fakeMember.requests.length = 0;
  Object.assign(fakeMember.handlers, {
    'Environments.Get': ({ options }: { options: { view: number } }) => ({
      environment:
        options.view === 2
          ? {
              ...environment,
              variables: environment.variables.map((each) => (each.secret ? { ...each, value: 's3cret' } : each)),
            }
          : environment,
    }),
    'Environments.Write': () => ({ revision: 13n, changed: true }),
  });
});
afterEach(() => {
  // No edit may leave a file on disk.
  assert.equal(readdirSync(runtime).join(), '');
  for (const each of [folder, runtime]) rmSync(each, { recursive: true });
});

/**
 * Creates a fake editor. Each start runs one step of a script on the file `$1`, and stores the file as the editor received it.
 */
function editor(...steps: readonly string[]): string {
  const path = join(folder, 'editor.sh');
  const cases = steps.map((step, i) => `${i + 1}) ${step} ;;`).join('\n');
  writeFileSync(
    path,
    `#!/bin/sh
n=$(( $(cat '${folder}/n' 2>/dev/null || echo 0) + 1 ))
echo $n > '${folder}/n'
cp "$1" "${folder}/shown$n"
stat -c '%a' "$1" "$(dirname "$1")" > '${folder}/modes' 2>/dev/null
case $n in
${cases}
esac
`,
  );
  chmodSync(path, 0o700);
  return path;
}

function run(line: string, editorPath: string, env: Readonly<Record<string, string>> = {}): Promise<RunResult> {
  const own = { PATH: process.env['PATH']!, ENV_CLI_ENDPOINT: fakeMember.address, XDG_RUNTIME_DIR: runtime, EDITOR: editorPath };
  return runHere(line.split(' '), { env: { ...own, ...env } });
}

const shown = (n: number): string => readFileSync(join(folder, `shown${n}`), 'utf8');
const writes = () => fakeMember.calls.filter(({ method }) => method === 'Environments.Write').map(({ request }) => request);

describe('edit', () => {
  test('edit writes only the changes of the user, on the condition that no other client has changed the environment', async () => {
    const ran = await run(
      'edit payments/prod --reason why',
      editor(`sed -i "s/info/debug/; /DB_URL/d" "$1"; echo NEW=1 >> "$1"`),
    );
    expect(ran).toEqual({ exitCode: 0, stdout: '', stderr: 'payments/prod is at revision 13.\n' });
    expect(writes()).toEqual([
      {
        namespace: 'default',
        conditions: [{ environment: 'payments/prod', modifyRevision: '12' }],
        operations: [
          {
            environment: 'payments/prod',
            set: {
              variables: [
                { name: 'LEVEL', value: 'debug' },
                { name: 'NEW', value: '1' },
              ],
            },
          },
          { environment: 'payments/prod', unset: { names: ['DB_URL'] } },
        ],
        reason: 'why',
      },
    ]);
  });

  test('edit opens a file that only its owner can read, in a directory that only the owner can enter', async () => {
    await run('edit payments/prod', editor('true'));
    expect(readFileSync(join(folder, 'modes'), 'utf8')).toBe('600\n700\n');
  });

  test('edit hides secrets and does not change them without --reveal', async () => {
    await run('edit payments/prod', editor(`sed -i "s/info/debug/" "$1"`));
    expect(shown(1)).not.toContain('s3cret');
    expect(shown(1)).toContain('# API_KEY: a secret of 6 bytes; to change it, write API_KEY=…');
    expect(JSON.stringify(writes())).not.toContain('API_KEY');
    rmSync(join(folder, 'n'));
    await run('edit payments/prod --reveal', editor(`sed -i "s/s3cret/n3w/" "$1"`));
    expect(shown(1)).toContain("API_KEY='s3cret'");
    expect(writes()[1]).toMatchObject({ operations: [{ set: { variables: [{ name: 'API_KEY', value: 'n3w' }] } }] });
  });

  test('edit opens the editor again with the error in the first line until the error is fixed', async () => {
    const path = editor(`echo BROKEN >> "$1"`, `echo 'Q="open' >> "$1"`, `sed -i '/BROKEN/d; /open/d; s/info/warn/' "$1"`);
    expect(await run('edit payments/prod', path)).toMatchObject({ exitCode: 0 });
    const broken = shown(2).split('\n');
    expect(broken[0]).toMatch(/^# ERROR: line \d+: expected NAME=value: there is no '='\.$/);
    expect(broken[Number(/line (\d+)/.exec(broken[0]!)![1]) - 1]).toBe('BROKEN');
    expect(shown(3).match(/# ERROR/g)).toHaveLength(1);
    expect(writes()).toMatchObject([{ operations: [{ set: { variables: [{ name: 'LEVEL', value: 'warn' }] } }] }]);
  });

  test('edit stops if an editor writes the same error each time', async () => {
    const ran = await run('edit payments/prod', `printf 'A 1\\n' >`);
    const stderr = `env-cli: the error was not fixed: line 2: expected NAME=value: there is no '='. Nothing was written.\n`;
    expect(ran).toEqual({ exitCode: 1, stdout: '', stderr });
    expect(writes()).toEqual([]);
  });

  test('edit opens the editor again with an error of the cluster', async () => {
    fakeMember.handlers['Environments.Write'] = () => {
      fakeMember.handlers['Environments.Write'] = () => ({ revision: 13n, changed: true });
      return new FakeRefusal('INVALID_ARGUMENT', 'INVALID_FIELD', 'operations[0]: it is no URL');
    };
    await run('edit payments/prod', editor(`sed -i 's/info/x/' "$1"`, `sed -i "s/'x'/'y'/" "$1"`));
    expect(shown(2).split('\n')[0]).toBe('# ERROR: operations[0]: it is no URL.');
    expect(writes()).toHaveLength(2);
  });

  test.each([
    ['an error that the user does not fix', [`echo BROKEN >> "$1"`, 'true'], 'the error was not fixed'],
    ['an empty file', [`: > "$1"`], 'the file is empty. Nothing was written.'],
    ['a file with only comments', [`echo '# x' > "$1"`], 'the file is empty. Nothing was written.'],
    ['an editor that fails', ['exit 3'], 'ended with exit code 3. Nothing was written.'],
    ['a missing file', [`rm "$1"`], 'the editor removed the file. Nothing was written.'],
  ] as const)('edit writes nothing after %s', async (_why, steps, text) => {
    const ran = await run('edit payments/prod', editor(...steps));
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(text) });
    expect(writes()).toEqual([]);
  });

  test('edit writes nothing if the text has not changed, even if the editor leaves a backup copy', async () => {
    expect(await run('edit payments/prod', editor(`cp "$1" "$1~"`))).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: 'Nothing was changed.\n',
    });
    expect(writes()).toEqual([]);
  });

  test('edit reports who has changed the environment, and how to see the change', async () => {
    fakeMember.handlers['Environments.Write'] = () =>
      new FakeRefusal('FAILED_PRECONDITION', 'CONDITION_FAILED', 'no', {
        environment: 'payments/prod',
        current_revision: '14',
        current_exists: 'true',
        changed_by: 'alice',
        changed_at: '2026-11-23T08:00:00.000Z',
      });
    expect(await run('edit payments/prod', editor(`sed -i 's/info/x/' "$1"`))).toEqual({
      exitCode: 4,
      stdout: '',
      stderr:
        "env-cli: payments/prod is at revision 14, not 12 (changed by alice, 2 minutes ago). See 'env-cli diff payments/prod 12 14'.\n",
    });
  });

  test('edit retries a failed write when the user removes the error', async () => {
    fakeMember.handlers['Environments.Write'] = () => {
      fakeMember.handlers['Environments.Write'] = () => ({ revision: 13n, changed: true });
      return new FakeRefusal('RESOURCE_EXHAUSTED', 'QUOTA_EXCEEDED', 'the quota is used up');
    };
    const path = editor(`sed -i 's/info/warn/' "$1"`, `sed -i '/^# ERROR/d; /^# NOTE/d' "$1"`);
    expect(await run('edit payments/prod', path)).toMatchObject({ exitCode: 0 });
    expect(shown(2).split('\n')[0]).toContain('# ERROR: the quota is used up');
    expect(shown(2)).toContain("LEVEL='warn'");
    expect(writes()).toMatchObject([{}, { operations: [{ set: { variables: [{ name: 'LEVEL', value: 'warn' }] } }] }]);
  });

  test('edit keeps lines of a value that look like an error message', async () => {
    const value = 'a\n# ERROR: b\nc';
    const variables = [{ name: 'LOG', value, valueBytes: 14n }];
    fakeMember.handlers['Environments.Get'] = () => ({ environment: { ...environment, variables } });
    expect(await run('edit payments/prod', editor('true'))).toMatchObject({ stderr: 'Nothing was changed.\n' });
  });

  test('edit removes its file before it writes, so that a killed program leaves none', async () => {
    let files: readonly string[] = ['not asked'];
    fakeMember.handlers['Environments.Write'] = () => {
      files = readdirSync(runtime);
      return { revision: 13n, changed: true };
    };
    await run('edit payments/prod --reveal', editor(`sed -i "s/s3cret/n3w/" "$1"`));
    expect(files).toEqual([]);
  });

  test('edit prefers VISUAL to EDITOR, supports arguments, and names an editor that does not exist', async () => {
    const path = editor('true');
    expect(await run('edit payments/prod', 'false', { VISUAL: `sh ${path}` })).toMatchObject({ exitCode: 0 });
    expect(existsSync(join(folder, 'shown1'))).toBe(true);
    expect(await run('edit payments/prod', '/no/such/editor')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("cannot start the editor '/no/such/editor'. Set VISUAL or EDITOR"),
    });
  });

  test('edit creates a missing environment only with --create', async () => {
    fakeMember.handlers['Environments.Get'] = () =>
      new FakeRefusal('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'no', { environment: 'new' });
    const path = editor(`echo A=1 >> "$1"`);
    expect(await run('edit new', path)).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('add --create') });
    expect(await run('edit new --create', path)).toMatchObject({ exitCode: 0 });
    expect(writes()).toMatchObject([
      {
        conditions: [{ environment: 'new', modifyRevision: '0' }],
        operations: [{ environment: 'new', create: {} }, { set: { variables: [{ name: 'A', value: '1' }] } }],
      },
    ]);
  });
});

describe('edit --format yaml', () => {
  test('edit --format yaml contains secret marks, labels and the description, and keeps omitted fields', async () => {
    await run('edit payments/prod --format yaml', editor('true'));
    expect(shown(1).split('\n').slice(6).join('\n')).toBe(`description: ""
labels:
  team: payments
variables:
  API_KEY:
    secret: true
  DB_URL:
    value: postgres://db
    comment: the primary
  LEVEL: info
`);
  });

  test('edit --format yaml writes all changes in one write', async () => {
    const text = `description: the shop
labels:
  tier: prod
variables:
  API_KEY: {secret: true}
  DB_URL: {value: postgres://db, type: url, comment: ''}
  VERSION: 1.10
`;
    writeFileSync(join(folder, 'wanted'), text);
    expect(await run('edit payments/prod --format yaml', editor(`cp '${folder}/wanted' "$1"`))).toMatchObject({ exitCode: 0 });
    expect(writes()).toMatchObject([
      {
        operations: [
          {
            set: {
              variables: [
                { name: 'DB_URL', value: 'postgres://db', type: 'VARIABLE_TYPE_URL', comment: '' },
                { name: 'VERSION', value: '1.10' },
              ],
            },
          },
          { unset: { names: ['LEVEL'] } },
          { label: { set: { tier: 'prod' }, remove: ['team'] } },
          { describe: { description: 'the shop' } },
        ],
      },
    ]);
  });

  test.each([
    ['variables: [', 'line 2: wrong indentation.'],
    ['variables:\n  A: "x', 'line 3: a quote, a bracket or a colon is missing.'],
    ['variables:\n  A: 1\n  A: 2', 'line 4: the name occurs twice.'],
    ['varaibles: {}', "line 2: unknown field 'varaibles'. Fields are description, labels and variables."],
    ['variables:\n  A: [1]', 'line 3: A is a list or an alias, not a string. Quote a value'],
    [
      'variables:\n  A: {valeu: x}',
      "line 3: A: invalid field 'valeu'. Fields are value, template, secret (true or false), type and comment.",
    ],
    ['variables:\n  A: {secret: true}', 'A needs a value: the variable is new.'],
    ['variables:\n  A: *hunter2', 'line 3: A is a list or an alias, not a string. Quote a value that starts with * or &.'],
  ])('edit --format yaml shows the problem in %j', async (text, problem) => {
    writeFileSync(join(folder, 'wanted'), text);
    const ran = await run('edit payments/prod --format yaml', editor(`cp '${folder}/wanted' "$1"`, 'true'));
    expect(ran.exitCode).toBe(1);
    expect(shown(2).split('\n')[0]).toContain(problem);
    expect(ran.stderr).not.toContain('hunter2');
  });
});

describe('edit while another client writes', () => {
  /** The environment after a write of another client that comes before the first write of the edit. */
  function otherWrites(now: object): void {
    const refusal = { environment: 'payments/prod', current_revision: '14', current_exists: 'true', changed_by: 'alice' };
    fakeMember.handlers['Environments.Write'] = ({ conditions }) => {
      if (conditions[0].demand.value === 14n) return { revision: 15n, changed: true };
      fakeMember.handlers['Environments.Get'] = () => ({ environment: { ...environment, modifyRevision: 14n, ...now } });
      return new FakeRefusal('FAILED_PRECONDITION', 'CONDITION_FAILED', 'no', refusal);
    };
  }

  const [apiKey, dbUrl, level] = environment.variables as [object, object, object];
  const other = { name: 'OTHER', value: '1', valueBytes: 1n };

  test('edit merges concurrent changes of different variables', async () => {
    otherWrites({ variables: [apiKey, dbUrl, level, other] });
    expect(await run('edit payments/prod', editor(`sed -i 's/info/warn/; /DB_URL/d' "$1"`))).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: 'payments/prod is at revision 15. Concurrent changes of other clients were kept.\n',
    });
    expect(writes()).toHaveLength(2);
    expect(writes()[1]).toMatchObject({
      conditions: [{ modifyRevision: '14' }],
      operations: [{ set: { variables: [{ name: 'LEVEL', value: 'warn' }] } }, { unset: { names: ['DB_URL'] } }],
    });
  });

  test('edit opens the editor again with both values if two clients change the same variable', async () => {
    otherWrites({ variables: [apiKey, dbUrl, { ...level, value: 'error' }, other] });
    const path = editor(`sed -i 's/info/warn/' "$1"`, `sed -i '/^# ERROR/d; /^# NOTE/d' "$1"`);
    expect(await run('edit payments/prod', path)).toMatchObject({ exitCode: 0, stderr: 'payments/prod is at revision 15.\n' });
    expect(shown(2)).toMatch(/^# ERROR: payments\/prod is at revision 14, not 12 \(changed by alice\)/);
    expect(shown(2)).toContain("# NOTE: LEVEL='error'\n");
    expect(shown(2)).toContain("\nLEVEL='warn'\nOTHER='1'\n");
    expect(writes()[1]).toMatchObject({
      conditions: [{ modifyRevision: '14' }],
      operations: [{ set: { variables: [{ name: 'LEVEL', value: 'warn' }] } }],
    });
  });

  test('edit writes nothing if the user does not resolve the conflict', async () => {
    otherWrites({ variables: [apiKey, dbUrl, { ...level, value: 'error' }] });
    expect(await run('edit payments/prod', editor(`sed -i 's/info/warn/' "$1"`, 'true'))).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('payments/prod is at revision 14, not 12 (changed by alice)'),
    });
    expect(writes()).toHaveLength(1);
  });

  test('edit shows a secret of another client only in the editor', async () => {
    otherWrites({ variables: [{ ...apiKey, value: 'other-s3cret' }, dbUrl, level] });
    const ran = await run('edit payments/prod --reveal', editor(`sed -i "s/s3cret/mine/" "$1"`, 'true'));
    expect(shown(2)).toContain("# NOTE: API_KEY='other-s3cret'");
    expect(ran.exitCode).toBe(4);
    expect(ran.stdout + ran.stderr).not.toMatch(/s3cret|mine/);
  });
});
