import { expect, jest, test } from '@jest/globals';

import { reusableTagsOf, tagsIn, tagsOption } from './tags-option.ts';

const rules = { pair: /^[^=]+=.*$/, characters: 'any characters', countMax: 2 };

test.each(['a', '=1', 'a=1,', 'a=1,a=2', 'a=1,b=2,c=3', 'Env-Cli:mirror=x'])('the tags %s are refused', (value) => {
  expect(tagsOption(rules).isValid(value)).toBe(false);
});

test('the value of a tag can be empty or contain =', () => {
  expect([tagsOption(rules).isValid('a=,b=c=d'), tagsIn('a=,b=c=d')]).toEqual([true, { a: '', b: 'c=d' }]);
});

test('stamps, names of tools, and tags that the option cannot express are not reused', () => {
  const tags = { team: 'shop', 'env-cli-hash': '1', ManagedBy: 'Terraform', list: 'a,b', 'a=b': 'c' };
  expect(reusableTagsOf(tags, rules)).toEqual({ team: 'shop' });
});

test('too many tags are refused without being parsed', () => {
  const parse = jest.spyOn(Object, 'fromEntries');
  const isValid = tagsOption(rules).isValid('a=1,'.repeat(300_000));
  const parsings = parse.mock.calls.length;
  parse.mockRestore();
  expect([isValid, parsings]).toEqual([false, 0]);
});
