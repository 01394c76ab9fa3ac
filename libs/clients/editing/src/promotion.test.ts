import { expect, test } from '@jest/globals';

import { planPromotion, planSelection, type PromotedVariable, type PromotionStep } from './promotion.ts';

/** `-` is a missing variable, `*` a secret, and `a#c` a value with a comment. */
function stateOf(form: string): Map<string, PromotedVariable> {
  const [value, comment = ''] = form.split('#');
  return new Map(
    form === '-' ? [] : [['A', { value: value === '*' ? null : value, secret: value === '*', type: null, comment }]],
  );
}

function formOf([step]: readonly PromotionStep<PromotedVariable>[]): string {
  if (step?.kind !== 'set') return step?.kind ?? 'nothing';
  return [step.variable.secret ? '*' : step.variable.value, step.variable.comment].filter(Boolean).join('#');
}

test.each([
  // earlier, source, target, result, result if the command names the variable
  ['-', 'a', '-', 'a', 'a'],
  ['-', 'a', 'x', 'own', 'a'],
  ['-', '-', 'x', 'nothing', 'delete'],
  ['a', 'b', 'a', 'b', 'b'],
  ['a', 'b', 'b', 'nothing', 'nothing'],
  ['a', 'b', 'x', 'own', 'b'],
  ['a', 'a', '-', 'own', 'a'],
  ['a', '-', 'a', 'delete', 'delete'],
  ['a', '-', 'x', 'own', 'delete'],
  ['a', '-', '-', 'nothing', 'nothing'],
  ['a', 'a#c', 'a', 'a#c', 'a#c'],
  ['a', 'b', 'a#own', 'b#own', 'b'],
  ['-', '*', '-', 'secret', '*'],
  ['*', '*', '*', 'nothing', '*'],
  ['*', '-', '*', 'secret', 'delete'],
  ['a', 'b', '*', 'secret', '*'],
  ['*', 'a', '-', 'own', 'a'],
])(
  'if the source went from %s to %s and the target has %s, a promotion gives %s, and %s by name',
  (earlier, source, target, whole, named) => {
    const states = { earlier: stateOf(earlier), source: stateOf(source), target: stateOf(target) };
    expect([formOf(planPromotion(states)), formOf(planSelection(states, ['A']))]).toEqual([whole, named]);
  },
);

/** `^p` is inherited from p, `$t` a template, and `$t:` one that names another environment. Their values differ on each side. */
function linkedStateOf(form: string, value: string): Map<string, PromotedVariable> {
  if (!/^[$^]/.test(form)) return stateOf(form);
  const link = form.startsWith('^')
    ? { origin: form }
    : { template: { text: form, secret: false, sources: form.endsWith(':') ? ['db'] : [] } };
  return new Map([['A', { value, secret: false, type: null, comment: '', ...link }]]);
}

test.each([
  // earlier, source, target, circumstance, result, result by name
  ['-', '$t', '-', '', 'set', 'set'],
  ['$t', '$t', '$t', '', 'nothing', 'nothing'],
  ['$t', '$u', '$t', '', 'set', 'set'],
  ['$t', '$u', '$x', '', 'own', 'set'],
  ['-', '$t:', '-', '', 'reference', 'set'],
  ['$t:', '-', '$t:', '', 'reference', 'delete'],
  ['-', '^p', '-', '', 'inherited', 'inherited'],
  ['-', '^p', '^q', '', 'nothing', 'inherited'],
  ['^p', '-', '^p', '', 'nothing', 'inherited'],
  ['-', 'a', '^p', 'same parents', 'own', 'set'],
  ['^p', 'a', '^p', 'same parents', 'set', 'set'],
  ['^p', 'a', '^q', '', 'own', 'set'],
  ['a', '^p', 'a', 'same parents', 'delete', 'delete'],
  ['a', '^p', 'a', '', 'inherited', 'inherited'],
  ['-', 'a', '-', 'local', 'local', 'set'],
  ['a', 'b', 'a', 'local', 'nothing', 'set'],
])(
  'if the definition went from %s to %s and the target has %s (%s), a promotion gives %s, and %s by name',
  (earlier, source, target, circumstance, whole, named) => {
    const states = {
      earlier: linkedStateOf(earlier, '1'),
      source: linkedStateOf(source, '2'),
      target: linkedStateOf(target, '3'),
      sameParents: circumstance === 'same parents',
      local: new Set(circumstance === 'local' ? ['A'] : []),
    };
    expect([planPromotion(states), planSelection(states, ['A'])].map(([step]) => step?.kind ?? 'nothing')).toEqual([
      whole,
      named,
    ]);
  },
);
