import { describe, expect, test } from '@jest/globals';
import { Disk, type Image } from './image.ts';
import { Random } from './random.ts';
import type { TraceRecord } from './trace.ts';

const seeds = 300;

/** Returns all different results of crashes after these records, as strings. */
function outcomes(records: readonly TraceRecord[], show: (image: Image) => string, base?: Image): Set<string> {
  const disk = new Disk(base);
  for (const record of records) disk.play(record);
  const seen = new Set<string>();
  for (let seed = 1; seed <= seeds; seed++) seen.add(show(disk.crash(new Random(seed))));
  return seen;
}

const bytes = (text: string) => new TextEncoder().encode(text);
const content = (path: string) => (image: Image) => {
  const found = image.files.get(path);
  return found === undefined ? 'missing' : new TextDecoder().decode(found);
};
const names = (image: Image) => [...image.directories, ...image.files.keys()].toSorted().join(' ');

const x = 7;
const y = 8;
const top = 1;
const openTop: TraceRecord = { kind: 'open', inode: top, path: '', created: false, truncated: false, directory: true };
const openX: TraceRecord = { kind: 'open', inode: x, path: 'x', created: false, truncated: false, directory: false };
const createY: TraceRecord = { kind: 'open', inode: y, path: 'y', created: true, truncated: false, directory: false };
const write = (inode: number, offset: number, text: string): TraceRecord => ({ kind: 'write', inode, offset, data: bytes(text) });
const settle = (inode: number, offset: number, length: number): TraceRecord => ({ kind: 'settle', inode, offset, length });
const begin = (inode: number, token: string): TraceRecord => ({ kind: 'syncBegin', inode, token });
const end = (inode: number, token: string, failed = false): TraceRecord => ({ kind: 'syncEnd', inode, token, failed });
const base: Image = { directories: [], files: new Map([['x', bytes('old!')]]) };

describe('synced data survives a crash, and other data may be lost', () => {
  const cases: readonly (readonly [string, readonly TraceRecord[], (image: Image) => string, readonly string[]])[] = [
    ['a file without writes is unchanged', [openX], content('x'), ['old!']],
    ['a synced write survives', [openX, write(x, 0, 'new!'), begin(x, 'a'), end(x, 'a')], content('x'), ['new!']],
    ['a write with O_DSYNC survives', [openX, write(x, 0, 'new!'), settle(x, 0, 4)], content('x'), ['new!']],
    [
      'a partial overwrite with O_DSYNC survives',
      [openX, write(x, 0, 'AB'), settle(x, 0, 2), write(x, 1, 'ZZ'), settle(x, 1, 2)],
      content('x'),
      ['AZZ!'],
    ],
    ['a write can be lost if the sync did not end', [openX, write(x, 0, 'n'), begin(x, 'a')], content('x'), ['old!', 'nld!']],
    [
      'a write can be lost if the sync failed',
      [openX, write(x, 0, 'n'), begin(x, 'a'), end(x, 'a', true)],
      content('x'),
      ['old!', 'nld!'],
    ],
    [
      'a write can be lost if it started after the sync',
      [openX, begin(x, 'a'), write(x, 0, 'n'), end(x, 'a')],
      content('x'),
      ['old!', 'nld!'],
    ],
    [
      'a write without a sync can be lost, complete or torn',
      [openX, write(x, 0, 'new')],
      content('x'),
      ['old!', 'nld!', 'ned!', 'new!', 'oew!', 'olw!'],
    ],
    ['a new file can be lost', [createY], names, ['x', 'x y']],
    ['a new file can be lost if only the file was synced', [createY, begin(y, 'a'), end(y, 'a')], names, ['x', 'x y']],
    ['a new file survives if its directory was synced', [openTop, createY, begin(top, 'a'), end(top, 'a')], names, ['x y']],
    ['a rename can be lost', [openX, { kind: 'rename', from: 'x', to: 'y' }], names, ['x', 'y']],
    [
      'a rename survives if the directory was synced',
      [openTop, { kind: 'rename', from: 'x', to: 'y' }, begin(top, 'a'), end(top, 'a')],
      content('y'),
      ['old!'],
    ],
    ['the removal of a file can be lost', [{ kind: 'unlink', path: 'x' }], content('x'), ['old!', 'missing']],
    [
      'an extended file can have the old or the new size',
      [openX, { kind: 'truncate', inode: x, length: 5 }],
      content('x'),
      ['old!', 'old!\0'],
    ],
    [
      'a file that was truncated and extended ends with zeros',
      [openX, { kind: 'truncate', inode: x, length: 3 }, { kind: 'truncate', inode: x, length: 4 }, begin(x, 'a'), end(x, 'a')],
      content('x'),
      ['old\0'],
    ],
  ];
  test.each(cases)('%s', (_what, records, show, allowed) => {
    const seen = outcomes(records, show, base);
    // With this number of seeds, each possible result occurs at least once.
    expect([...seen].toSorted()).toEqual([...allowed].toSorted());
  });

  test('a torn page of LMDB changes only at sector boundaries', () => {
    const before: Image = { directories: [], files: new Map([['data.mdb', new Uint8Array(4096).fill(1)]]) };
    const records: TraceRecord[] = [
      { kind: 'open', inode: x, path: 'data.mdb', created: false, truncated: false, directory: false },
      { kind: 'write', inode: x, offset: 0, data: new Uint8Array(4096).fill(2) },
    ];
    const seen = outcomes(
      records,
      (image) => {
        const page = image.files.get('data.mdb')!;
        let sectors = '';
        for (let at = 0; at < 4096; at += 512) sectors += new Set(page.subarray(at, at + 512)).size === 1 ? page[at] : '?';
        return sectors;
      },
      before,
    );
    expect(seen).toContain('11111111');
    expect(seen).toContain('22222222');
    expect(seen.size).toBeGreaterThan(10);
    for (const sectors of seen) expect(sectors).toMatch(/^[12]{8}$/);
  });

  test('the same seed creates the same crash image', () => {
    const records = [openX, write(x, 0, 'new'), write(x, 2, 'er')];
    const [one, two] = [new Disk(base), new Disk(base)];
    for (const record of records) {
      one.play(record);
      two.play(record);
    }
    expect(one.crash(new Random(42))).toEqual(two.crash(new Random(42)));
  });
});
