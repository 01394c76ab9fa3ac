import { expect, test } from '@jest/globals';
import { TargetError } from '@env-cli/outbox';

import { FlatNames, type FlatNameRules, flatPrefixOf } from './flat-names.ts';

const rules: FlatNameRules = {
  fold: (name) => name.replaceAll(/[/._]/g, '-').toLowerCase(),
  templates: { 'per-variable': '{environment}--{variable:kebab}', blob: '{environment}' },
};

const refusalOf = (template: string, layout: 'per-variable' | 'blob') => {
  try {
    return new FlatNames('', template, layout, rules).key('a', 'B');
  } catch (error) {
    return error instanceof TargetError ? error.message : error;
  }
};

test('a key joins prefix, environment and variable in the spelling of the store', () => {
  const names = new FlatNames('env-', '', 'per-variable', rules);
  expect(names.key('payments/prod', 'DB_URL')).toBe('env-payments-prod--db-url');
  expect(new FlatNames('env-', '', 'blob', rules).key('payments/prod', '')).toBe('env-payments-prod');
});

test('a template without an environment names the variables alone', () => {
  const names = new FlatNames('', 'app-{variable}-x', 'per-variable', rules);
  expect(names.key('payments/prod', 'DB_URL')).toBe('app-db-url-x');
  expect(names.problem('a--b')).toBeNull();
});

test.each([
  ['per-variable', '{environment}'],
  ['per-variable', '{variable}{environment}'],
  ['per-variable', '{environment}/{variable}'],
  ['blob', '{environment}-{variable}'],
  ['blob', 'a b'],
] as const)('for the layout %s, the template %s is refused with a valid example', (layout, template) => {
  expect(refusalOf(template, layout)).toContain(`the name template ${template} is not valid`);
  expect(refusalOf(template, layout)).toContain(rules.templates[layout]);
});

test('an environment that contains the separator is refused, because two environments could have the same key', () => {
  const names = new FlatNames('', '', 'per-variable', rules);
  expect(names.key('a--b', 'C')).toBe(names.key('a', 'b--C'));
  expect(names.problem('a--b')).toContain('rename it');
  expect(names.problem('a-')).toContain('rename it');
  expect(names.problem('a/b-c')).toBeNull();
});

test('the keys of one environment have the same environment part', () => {
  const names = new FlatNames('env-', '', 'per-variable', rules);
  expect(names.environmentPart(names.key('payments/prod', 'DB_URL'))).toBe('env-payments-prod');
  expect(names.environmentPart(names.key('payments/prod', 'A__B'))).toBe('env-payments-prod');
  expect(names.environmentPart('env-other')).toBe('');
  expect(new FlatNames('', '', 'blob', rules).environmentPart('payments-prod')).toBe('payments-prod');
  expect(new FlatNames('', '{variable}', 'per-variable', rules).environmentPart('db-url')).toBe('');
});

test('a prefix consists of whole segments, so that overlapping targets are found', () => {
  expect(flatPrefixOf('Env.Cli/', rules.fold)).toEqual({ prefix: 'env-cli-', segments: ['env', 'cli'] });
  expect(flatPrefixOf('env--cli', rules.fold)).toEqual({ prefix: 'env-cli-', segments: ['env', 'cli'] });
  expect(flatPrefixOf('', rules.fold)).toEqual({ prefix: '', segments: [] });
});
