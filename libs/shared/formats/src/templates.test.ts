import { expect, test } from '@jest/globals';

import { parseDotenv } from './dotenv.ts';
import { templatesOf } from './templates.ts';

const templateOf = (value: string): string | undefined => templatesOf(parseDotenv(`A=${value}\nHOST=db`))['A'];

test.each([
  ['x://${INHERITED}/$HOST', 'x://${INHERITED}/${HOST}'],
  ['${infra/db:PASSWORD|url}', '${infra/db:PASSWORD|url}'],
  ['"\\${HOST} ${HOST}"', '$${HOST} ${HOST}'],
  ['$${HOST}', '$${HOST}'],
  ["'${HOST}'", undefined],
  ['pa$word$$HOST$', undefined],
])('the dotenv value %s has the template %s', (value, template) => {
  expect(templateOf(value)).toBe(template);
});

test.each(['${HOST:-hush}', '${HOST-hush}', '${hush', '"hush\\$${HOST}"'])(
  '%s cannot be a template, and is not quoted',
  (value) => {
    expect(() => templateOf(value)).toThrow(expect.objectContaining({ line: 1, message: expect.not.stringContaining('hush') }));
  },
);
