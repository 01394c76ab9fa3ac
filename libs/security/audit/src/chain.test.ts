import { describe, expect, test } from '@jest/globals';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';
import * as fc from 'fast-check';

import { AuditChain, type ChainPosition, chainStart, headerLineOf } from './chain.ts';
import { checkFile, headerIn, lastBatchIn } from './file-check.ts';
import { FilesCheck } from './files-check.ts';
import { recordOf } from './record.ts';
import { reveal, sha256 } from './testing/events.ts';

interface MadeFile {
  readonly text: string;
  readonly end: ChainPosition;
}

/** An audit file with batches of three records. */
function fileOf(batches: number, { file = 1, member = 1, after = chainStart } = {}): MadeFile {
  const chain = new AuditChain({ member, after, hash: sha256 });
  let text = headerLineOf({ clusterId: 'c1', member, file, timeMs: 0, after });
  for (let at = 0; at < batches; at++) {
    for (const name of ['a', 'b', 'c'])
      chain.add({ ...reveal({ environments: [name] }), count: 1, untilMs: 0, firstRevision: 5 });
    text += decodeUtf8(chain.seal()!.bytes);
  }
  return { text, end: chain.end };
}

const check = (text: string) => checkFile(encodeUtf8(text), sha256);

/** Changes the lines of a file. Line 1 is the header, and lines 5 and 9 end batches. */
function edited(edit: (lines: string[]) => void): string {
  const lines = fileOf(2).text.split('\n');
  edit(lines);
  return lines.join('\n');
}

test('a file that a member wrote has no gap', () => {
  const { text, end } = fileOf(3);
  expect(check(text)).toMatchObject({ gap: null, end, endOffset: text.length, header: { clusterId: 'c1', member: 1, file: 1 } });
  expect(end.sequence).toBe(9);
  expect(lastBatchIn(encodeUtf8(text))).toEqual(end);
});

describe('the first gap of a file has a line and a reason', () => {
  test.each([
    ['a removed record', (lines: string[]) => lines.splice(6, 1), 7, 'record 5 is missing, and record 6 is in its place'],
    ['two swapped records', (lines: string[]) => lines.splice(6, 2, lines[7]!, lines[6]!), 7, 'record 5 is missing'],
    ['a changed record', (lines: string[]) => (lines[6] = lines[6]!.replace('alice', 'bobby')), 6, 'between 4 and 6 was changed'],
    ['a truncated record', (lines: string[]) => (lines[6] = lines[6]!.slice(0, 40)), 7, 'record 5 was changed'],
    ['a removed batch', (lines: string[]) => lines.splice(1, 4), 2, 'record 1 is missing, and record 4 is in its place'],
    ['a changed hash', (lines: string[]) => (lines[4] = lines[4]!.replace(/"hash":"./, '"hash":"x')), 2, 'between 1 and 3'],
    ['a removed header', (lines: string[]) => lines.shift(), 1, 'no header'],
    ['a removed end', (lines: string[]) => lines.splice(8, 1), 6, 'the records after 3 have no hash'],
  ] as const)('%s', (_why, edit, line, problem) => {
    const { gap } = check(edited(edit));
    expect(gap?.line).toBe(line);
    expect(gap?.problem).toContain(problem);
  });
});

test('every changed byte is found, except in the time and the numbers of the header', () => {
  const bytes = encodeUtf8(fileOf(4).text);
  const headerBytes = bytes.indexOf(10) + 1;
  fc.assert(
    fc.property(fc.integer({ min: headerBytes, max: bytes.length - 1 }), fc.integer({ min: 1, max: 255 }), (at, difference) => {
      const other = bytes.slice();
      other.set([bytes.at(at)! ^ difference], at);
      expect(checkFile(other, sha256).gap).not.toBeNull();
    }),
    { numRuns: 500 },
  );
});

/** The first gap in several files, which are named `file 1` and so on. */
const gapOf = (files: readonly MadeFile[]) => {
  const all = new FilesCheck(sha256);
  return files.map(({ text }, at) => all.add(`file ${at + 1}`, encodeUtf8(text))).find((gap) => gap !== null) ?? null;
};

describe('several files', () => {
  const first = fileOf(2);
  const second = fileOf(1, { file: 2, after: first.end });
  const third = fileOf(1, { file: 3, after: second.end });
  test('each file continues the previous one, also after the first files were deleted', () => {
    expect(gapOf([first, second, third])).toBeNull();
    expect(gapOf([second, third])).toBeNull();
  });

  test('a missing file and a shortened file are gaps', () => {
    expect(gapOf([first, third])).toMatchObject({ name: 'file 2', problem: 'file 2.jsonl of member 1 is missing before it' });
    expect(gapOf([fileOf(1), second])).toMatchObject({
      name: 'file 2',
      problem: 'it continues after record 6, but 1.jsonl ends with record 3',
    });
  });

  test('the files of several members are independent', () => {
    const other = fileOf(1, { member: 2 });
    const all = new FilesCheck(sha256);
    for (const { text } of [first, other, second]) expect(all.add('', encodeUtf8(text))).toBeNull();
    expect(all.members.map(({ member, end }) => [member, end.sequence])).toEqual([
      [1, 9],
      [2, 3],
    ]);
  });
});

describe('a record', () => {
  const { text } = fileOf(1);

  test('can be read again', () => {
    const expected = { ...reveal({ environments: ['a'] }), count: 1, untilMs: 0, firstRevision: 5, member: 1, sequence: 1 };
    expect(recordOf(text.split('\n').at(1)!)).toEqual(expected);
    expect(text.split('\n').filter((line) => recordOf(line) !== null)).toHaveLength(3);
  });

  test('is missing if its line is damaged', () => {
    expect(recordOf(text.split('\n').at(1)!.slice(0, 40))).toBeNull();
  });

  test('contains only the listed fields, and names of at most 256 characters', () => {
    const chain = new AuditChain({ member: 1, after: chainStart, hash: sha256 });
    const event = { ...reveal({ principal: 'x'.repeat(1_000) }), count: 1, untilMs: 0, firstRevision: 5, value: 'hunter2' };
    chain.add(event);
    const batch = decodeUtf8(chain.seal()!.bytes);
    expect(batch).not.toContain('hunter2');
    expect(batch.length).toBeLessThan(700);
  });
});

test('the header of a file is readable without the rest', () => {
  expect(headerIn(encodeUtf8(fileOf(0, { file: 7 }).text))).toEqual({
    clusterId: 'c1',
    member: 1,
    file: 7,
    timeMs: 0,
    after: chainStart,
  });
  expect(headerIn(encodeUtf8('{"audit":1,"file":1}\n'))).toBeNull();
});
