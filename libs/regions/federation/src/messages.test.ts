import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { type Method, methods } from './messages.ts';

// Released regions send these messages. Never write the file again.
const samples = readFileSync(new URL('golden/messages-4.txt', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => /^(\w+) (\w+) (.*)$/.exec(line)!.slice(1) as [Method, 'request' | 'response', string]);

test.each(samples)(
  'a region reads each field of a message of a released region, and ignores new ones (%s %s, %#)',
  (method, side, json) => {
    const message = JSON.parse(json) as object;
    expect(methods[method][side]({ ...message, laterField: true })).toEqual(message);
  },
);
