import { decodeUtf8, encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { filledTemplate, parseTemplate, templateText } from './template-syntax.ts';

test.each([
  ['é${A}€${a/b:B.c|url}', 'é${B} ü€%24%7BB%7D%20%C3%BC'],
  ['$A $$ {A} $', '$A $$ {A} $'],
  ['$${A}', '${A}'],
  ['$$${A}', '$${A}'],
  ['', ''],
  ['a${}', 'character 2'],
  ['${A:-default}', 'character 1'],
  ['${A|json}', 'character 1'],
  ['${A', 'character 1'],
])('the template %j gives %j', (text, expected) => {
  const parsed = parseTemplate(text);
  const values = [encodeUtf8('${B} ü'), encodeUtf8('${B} ü')];
  expect('problem' in parsed ? /character \d+/.exec(parsed.problem)![0] : decodeUtf8(filledTemplate(parsed, values))).toBe(
    expected,
  );
});

test('a valid template is shown exactly as it was written', () => {
  const pieces = fc.array(fc.constantFrom('$', '{', '}', '$${', '${A}', '${a:B|url}', '😀', '\uFEFF', 'A'));
  fc.assert(
    fc.property(pieces, (each) => {
      const parsed = parseTemplate(each.join(''));
      fc.pre(!('problem' in parsed));
      expect(templateText(parsed)).toBe(each.join(''));
    }),
    { numRuns: 1_000 },
  );
});
