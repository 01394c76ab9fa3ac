import { mkdirSync, readFileSync, statSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, describe, expect, test } from '@jest/globals';

import type { ObservedKey, Step } from '@env-cli/mirroring';
import { type CloudProvider, TargetError, type WriteCalls } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { type Disk, nodeDisk } from './disk.ts';
import type { FileFormatName } from './format.ts';
import { CrashingDisk } from './testing/crashing-disk.ts';
import { FileHarness, hash } from './testing/file-harness.ts';

const worlds: FileHarness[] = [];

function newHarness(format: FileFormatName = 'dotenv'): FileHarness {
  const harness = new FileHarness(format);
  worlds.push(harness);
  return harness;
}

afterEach(async () => {
  await Promise.all(worlds.splice(0).map((harness) => harness.close()));
});

/** Makes calls without a rate limit and without a timeout. */
const calls: WriteCalls = {
  read: (call) => call(new AbortController().signal),
  write: (call) => call(new AbortController().signal),
};

const owner = { clusterId: 'c1', mirror: 'default/files', epoch: 1 };

async function found(provider: CloudProvider, environment: string, key = `${environment}.env`): Promise<ObservedKey | null> {
  return (await provider.read(environment, [key], calls)).keys.find((observed) => observed.key === key) ?? null;
}

async function write(provider: CloudProvider, environment: string, text: string, over?: ObservedKey | null): Promise<string> {
  const bytes = encodeUtf8(text);
  const key = `${environment}.env`;
  const before = over === undefined ? await found(provider, environment) : over;
  const stamp = { ...owner, environment, revision: 1, valueHash: hash(bytes) };
  const [result] = await provider.apply(
    [{ kind: 'write', key, bytes, attributes: '', variables: [], stamp, found: before }],
    calls,
  );
  return result?.failure?.class ?? 'done';
}

async function remove(provider: CloudProvider, environment: string): Promise<string> {
  const before = await found(provider, environment);
  const step: Step | null = before === null ? null : { kind: 'delete', key: before.key, found: before };
  const [result] = step === null ? [] : await provider.apply([step], calls);
  return result?.failure?.class ?? 'done';
}

function variables(values: Record<string, string>) {
  return Object.entries(values).map(([name, value]) => ({ name, value: encodeUtf8(value), secret: true }));
}

function rendered(provider: CloudProvider, environment: string, values: Record<string, string>): string {
  const [key] = provider.render(environment, variables(values));
  return key?.content.kind === 'value' ? decodeUtf8(key.content.bytes) : `refused: ${key?.content.reason}`;
}

/** As a file system has it that takes both for the same. */
function fold(path: string): string {
  return path.replace(/prod\.env$/, 'PROD.env');
}

describe('the content of mirrored files', () => {
  test('a dotenv file has sorted and quoted variables after a comment', () => {
    const text = rendered(newHarness().provider(), 'a/b', { B: "it's", A: 'x y' });
    expect(text).toBe(`# env-cli keeps this file equal to a/b: change it there.\nA='x y'\nB="it's"\n`);
  });

  test('a dotenv file quotes only values that need it', () => {
    const text = rendered(newHarness().provider(), 'a', { PORT: '5432', URL: 'postgres://u:p@db/shop?ssl=1', HASH: 'a#b' });
    expect(text.split('\n').slice(1)).toEqual(["HASH='a#b'", 'PORT=5432', 'URL=postgres://u:p@db/shop?ssl=1', '']);
  });

  test('an env-file contains values unchanged, and refuses a value with a line break', () => {
    const provider = newHarness('env-file').provider();
    const values = { 'a.b': '1', QUOTES: `"it's"`, SPACE: ' a #b ', PATH: 'C:\\x\\' };
    expect(rendered(provider, 'a', values).split('\n').slice(1)).toEqual([
      'PATH=C:\\x\\',
      `QUOTES="it's"`,
      'SPACE= a #b ',
      'a.b=1',
      '',
    ]);
    const [key] = provider.render('a', variables({ A: '1', KEY: 'one\ntwo' }));
    expect(key).toMatchObject({ key: 'a.env-file', content: { kind: 'refused', refusals: [{ variable: 'KEY' }] } });
  });

  test('a JSON file can contain any value and any name', () => {
    const values = { ['__proto__']: 'a', 'b.c-d': '\0\r\n"\'\\', B: '' };
    const [key] = newHarness('json').provider().render('a/b', variables(values));
    expect(key?.key).toBe('a/b.json');
    const text = rendered(newHarness('json').provider(), 'a/b', values);
    expect(Object.entries(JSON.parse(text))).toEqual([
      ['B', ''],
      ['__proto__', 'a'],
      ['b.c-d', '\0\r\n"\'\\'],
    ]);
  });

  test('a variable that the format cannot contain is named without its value', () => {
    const [key] = newHarness()
      .provider()
      .render('prod', variables({ A: '1', B: 'both \' and "', 'C.D': '2' }));
    expect(key?.content).toMatchObject({ kind: 'refused', refusals: [{ variable: 'B' }, { variable: 'C.D' }] });
    expect(JSON.stringify(key?.content)).not.toContain('both');
  });

  test('a value that is not valid UTF-8 is refused', () => {
    const [key] = newHarness('json')
      .provider()
      .render('prod', [{ name: 'A', value: new Uint8Array([0xff]), secret: false }]);
    expect(key?.content).toMatchObject({
      kind: 'refused',
      refusals: [{ variable: 'A', reason: 'the value is not valid UTF-8' }],
    });
  });

  test.each([
    '../up',
    'a/../../up',
    '/etc/passwd',
    'a//b',
    '',
    '.',
    '.env-cli-manifest/x',
    'Prod',
    'a\0b',
    'a+b',
    'x'.repeat(260),
  ])('the environment name %j cannot be a file name', (environment) => {
    expect(rendered(newHarness().provider(), environment, {})).toMatch(/^refused/);
  });
});

describe('files and folders', () => {
  test('only the owner can read the files and folders', async () => {
    const harness = newHarness();
    await write(harness.provider(), 'a/b/c', 'A=1\n');
    const modes = ['', 'a', 'a/b', 'a/b/c.env', '.env-cli-manifest'].map(
      (path) => statSync(join(harness.directory, path)).mode & 0o777,
    );
    expect(modes.map((mode) => mode.toString(8))).toEqual(['700', '700', '700', '600', '700']);
  });

  test('files and folders that are not needed are removed, except foreign and non-empty ones', async () => {
    const harness = newHarness();
    mkdirSync(join(harness.directory, 'theirs'), { recursive: true });
    const provider = harness.provider();
    for (const environment of ['theirs/x', 'ours/deep/x', 'shared/x']) await write(provider, environment, 'A=1\n');
    harness.changeExternally('shared/note.txt', 'theirs');
    for (const environment of ['theirs/x', 'ours/deep/x', 'shared/x']) expect(await remove(provider, environment)).toBe('done');
    expect(harness.files()).toEqual({ 'shared/note.txt': 'theirs' });
    expect(statSync(join(harness.directory, 'theirs')).isDirectory()).toBe(true);
    expect(() => statSync(join(harness.directory, 'ours'))).toThrow('ENOENT');
    expect(harness.manifest()).toEqual(['shared.folder']);
  });

  test('each new name is synced before the next step', async () => {
    const harness = newHarness();
    const { disk, done } = new CrashingDisk();
    await write(harness.provider(disk), 'a/b', 'A=1\n');
    const short = done.map((step) =>
      step
        .replaceAll(harness.directory, '')
        .replaceAll(/[0-9a-f]{12}-/g, '')
        .replaceAll('/.env-cli-manifest', 'M'),
    );
    expect(short).toEqual([
      'makeRoot ',
      'makeFolder M',
      'syncFolder ',
      'makeFolder /a',
      'syncFolder ',
      'create M/a.folder',
      // The stamp comes before the file: whatever a crash leaves is known by it.
      'create M/0.tmp',
      'rename M/0.tmp M/a+b.env.stamp',
      'syncFolder M',
      'create M/1.tmp',
      'link M/1.tmp /a/b.env',
      'unlink M/1.tmp',
      'syncFolder /a',
      'create M/2.tmp',
      'rename M/2.tmp M/a+b.env.stamp',
      'syncFolder M',
    ]);
  });

  test.each([
    ['under a file', 'note.txt/a/b'],
    ['a file', 'note.txt'],
  ])('a folder that cannot be created is refused: %s', async (_why, path) => {
    const harness = newHarness();
    harness.changeExternally('note.txt', 'theirs');
    const disk: Disk = { ...nodeDisk, makeRoot: () => nodeDisk.makeRoot(join(harness.directory, path)) };
    expect(await write(harness.provider(disk), 'prod', 'A=1\n')).toBe('refused');
    expect(harness.files()).toEqual({ 'note.txt': 'theirs' });
  });

  test('concurrent deliveries can create missing parent folders', async () => {
    const harness = newHarness();
    const path = join(harness.directory, 'a/b/c');
    await Promise.all([1, 2, 3].map(() => nodeDisk.makeRoot(path)));
    expect(statSync(path).mode & 0o777).toBe(0o700);
  });

  // On Linux, /proc can be read, but creating a folder in it fails with ENOENT.
  test('a folder inside a system folder without write support is refused', async () => {
    const harness = newHarness();
    const disk: Disk = { ...nodeDisk, makeRoot: () => nodeDisk.makeRoot('/proc/nowhere/mirror') };
    expect(await write(harness.provider(disk), 'prod', 'A=1\n')).toBe('refused');
  });

  test('the next process removes temporary files with values after a crash', async () => {
    const harness = newHarness();
    await write(harness.provider(), 'prod', 'A=1\n');
    writeFileSync(join(harness.directory, '.env-cli-manifest', '0123456789ab-7.tmp'), 'A=s3cret');
    await write(harness.provider(), 'prod', 'A=2\n');
    expect(harness.manifest()).toEqual(['prod.env.stamp']);
  });
});

describe('files of other programs', () => {
  test('a file that was created after the read is kept', async () => {
    const harness = newHarness();
    const provider = harness.provider();
    const nothing = await found(provider, 'prod');
    harness.changeExternally('prod.env', 'THEIRS=1\n');
    expect(await write(provider, 'prod', 'A=1\n', nothing)).toBe('conflict');
    expect(harness.files()).toEqual({ 'prod.env': 'THEIRS=1\n' });
  });

  test('a file that was created just before the rename is kept', async () => {
    const harness = newHarness();
    const disk: Disk = {
      ...nodeDisk,
      link: (from, to) => {
        harness.changeExternally('prod.env', 'THEIRS=1\n');
        return nodeDisk.link(from, to);
      },
    };
    expect(await write(harness.provider(disk), 'prod', 'A=1\n')).toBe('conflict');
    expect(harness.files()).toEqual({ 'prod.env': 'THEIRS=1\n' });
    expect(await found(harness.provider(), 'prod')).toMatchObject({ landed: false });
  });

  test('a file that was changed after the read is not deleted', async () => {
    const harness = newHarness();
    const provider = harness.provider();
    await write(provider, 'prod', 'A=1\n');
    const before = await found(provider, 'prod');
    harness.changeExternally('prod.env', 'THEIRS=1\n');
    const [result] = await provider.apply([{ kind: 'delete', key: 'prod.env', found: before! }], calls);
    expect(result?.failure?.class).toBe('conflict');
    expect(harness.files()).toEqual({ 'prod.env': 'THEIRS=1\n' });
  });

  test('files behind a symbolic link in the place of a folder are not changed', async () => {
    const harness = newHarness();
    harness.changeExternally('outside/keep.env', 'KEEP=1\n');
    const nested = new FileHarness();
    worlds.push(nested);
    mkdirSync(nested.directory, { recursive: true });
    symlinkSync(join(harness.directory, 'outside'), join(nested.directory, 'a'));
    const provider = nested.provider();
    await expect(found(provider, 'a/keep')).rejects.toBeInstanceOf(TargetError);
    expect(await write(provider, 'a/keep', 'A=1\n', null)).toBe('refused');
    expect(await write(provider, 'a/b/new', 'A=1\n', null)).toBe('refused');
    expect(harness.files()).toEqual({ 'outside/keep.env': 'KEEP=1\n' });
  });

  test('a symbolic link in the place of a file is neither read nor replaced', async () => {
    const harness = newHarness();
    harness.changeExternally('secret.txt', 'A=1\n');
    symlinkSync('secret.txt', join(harness.directory, 'prod.env'));
    const observed = await found(harness.provider(), 'prod');
    expect(observed).toMatchObject({ stamps: [], valueHash: 'no-file-of-ours' });
    expect(observed?.valueHash).not.toBe(hash(encodeUtf8('A=1\n')));
  });

  test('an invalid manifest entry gives the mirror no ownership', async () => {
    const harness = newHarness();
    const provider = harness.provider();
    await write(provider, 'prod', 'A=1\n');
    for (const text of [
      '',
      'null',
      '{"format":1}',
      '{"format":1,"file":"dev.env","landed":true,"stamps":[]}',
      'x'.repeat(100_000),
    ]) {
      writeFileSync(join(harness.directory, '.env-cli-manifest', 'prod.env.stamp'), text);
      expect((await found(provider, 'prod'))?.stamps).toEqual([]);
    }
    writeFileSync(join(harness.directory, '.env-cli-manifest', 'prod.env.stamp'), '{"format":2}');
    await expect(found(provider, 'prod')).rejects.toThrow('later version');
  });

  test('on a case-insensitive file system, a foreign PROD.env blocks prod.env', async () => {
    const harness = newHarness();
    harness.changeExternally('PROD.env', 'THEIRS=1\n');
    const folding: Disk = {
      ...nodeDisk,
      stat: (path) => nodeDisk.stat(fold(path)),
      read: (path, max) => nodeDisk.read(fold(path), max),
    };
    expect(await found(harness.provider(folding), 'prod')).toMatchObject({
      stamps: [],
      valueHash: hash(encodeUtf8('THEIRS=1\n')),
    });
  });
});

describe('file system errors', () => {
  test.each([
    ['EACCES', 'refused'],
    ['EROFS', 'refused'],
    ['ENOSPC', 'unavailable'],
    ['EIO', 'unavailable'],
    ['EWHATEVER', 'unavailable'],
  ])('the error %s is %s, and no temporary file remains', async (code, failureClass) => {
    const harness = newHarness();
    await write(harness.provider(), 'prod', 'A=1\n');
    const disk: Disk = {
      ...nodeDisk,
      rename: (from, to) =>
        to.endsWith('.env') ? Promise.reject(Object.assign(new Error(), { code })) : nodeDisk.rename(from, to),
    };
    const provider = harness.provider(disk);
    expect(await write(provider, 'prod', 'A=2\n')).toBe(failureClass);
    expect(harness.files()).toEqual({ 'prod.env': 'A=1\n' });
    expect(harness.manifest()).toEqual(['prod.env.stamp']);
  });

  test('a file system without hard links is supported', async () => {
    const harness = newHarness();
    const disk: Disk = { ...nodeDisk, link: () => Promise.reject(Object.assign(new Error(), { code: 'EPERM' })) };
    expect(await write(harness.provider(disk), 'prod', 'A=1\n')).toBe('done');
    expect(harness.files()).toEqual({ 'prod.env': 'A=1\n' });
  });

  test('a removed folder is created again', async () => {
    const harness = newHarness();
    const provider = harness.provider();
    await write(provider, 'a/b', 'A=1\n');
    unlinkSync(join(harness.directory, 'a/b.env'));
    expect(await found(provider, 'a/b')).toMatchObject({ valueHash: null, landed: true });
    expect(await write(provider, 'a/b', 'A=1\n')).toBe('done');
    expect(readFileSync(join(harness.directory, 'a/b.env'), 'utf8')).toBe('A=1\n');
  });
});

test('the provider lists the keys and environments of its mirror', async () => {
  const harness = newHarness();
  const provider = harness.provider();
  for (const environment of ['b', 'a/c', 'a']) await write(provider, environment, 'A=1\n');
  harness.changeExternally('theirs.env', '');
  const names: string[] = [];
  for await (const name of provider.ownedEnvironments(calls)) names.push(name);
  expect([await provider.countOwned(calls), names]).toEqual([3, ['a', 'a/c', 'b']]);
});

/** The environments of the listed files, sorted. */
async function listed(provider: CloudProvider, environment: string | null, withValues: boolean) {
  const environments: string[] = [];
  for await (const object of provider.objects!({ environment, withValues }, calls)) environments.push(object.environment ?? '');
  return environments.toSorted((a, b) => (a < b ? -1 : 1));
}

describe('the list of the files of a folder', () => {
  test('a file that no mirror wrote is listed, but its content cannot be read', async () => {
    const harness = newHarness();
    const provider = harness.provider();
    await write(provider, 'a', 'A=1\n');
    writeFileSync(join(harness.directory, 'theirs.env'), 'B=2\n');
    expect(await listed(provider, null, false)).toEqual(['a', 'theirs']);
    expect(await listed(provider, 'a', true)).toEqual(['a']);
    await expect(listed(provider, 'theirs', true)).rejects.toThrow('no mirror wrote theirs.env');
  });

  test('a folder that no mirror has written to cannot be listed', async () => {
    const harness = newHarness();
    mkdirSync(harness.directory, { recursive: true });
    writeFileSync(join(harness.directory, 'theirs.env'), 'B=2\n');
    await expect(listed(harness.provider(), null, false)).rejects.toThrow('no mirror has written to');
  });
});
