import { expect, test } from '@jest/globals';

import type { CommandBody, WriteBody } from '../commands/command.ts';
import { encodeEntryData } from '../commands/entry-data.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import { bootstrapOf, bytesOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { readNumber, requestKeys } from './request-keys.ts';

test('two authors have separate counters, also if their characters have the same low bytes', () => {
  const member = new TestMember();
  member.apply({ ...bootstrapOf(), featureLevel: featureLevelMax } as CommandBody);
  const write = writeOf([setOf('app', input('A', '1'))]) as WriteBody;
  const { stampMs } = member;
  const authors = ['eve', 'ťve'];
  const entries = authors.map((principal, at) => {
    const body = {
      kind: 'submit-request',
      submission: Uint8Array.of(at),
      groups: [],
      rights: [],
      runMs: stampMs,
      write,
    } as const;
    return { kind: 'command', data: encodeEntryData({ stampMs, deltaMs: 0, commands: [bytesOf(body, { principal })] }) } as const;
  });
  const other = member.restarted();
  member.transact(entries);
  for (const entry of entries) other.transact([entry]);
  for (const { tables } of [member, other])
    expect(authors.map((principal) => readNumber(tables, requestKeys.countOfAuthor(principal)))).toEqual([1, 1]);
});
