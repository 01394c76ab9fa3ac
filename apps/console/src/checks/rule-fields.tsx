import { create } from '@bufbuild/protobuf';
import { durationFromMs, durationMs } from '@bufbuild/protobuf/wkt';
import { durationText, parseDurationMs } from '@env-cli/support';
import { type VariableRule, VariableRuleSchema, VariableTypeSchema } from '@env-cli/wire/messages';
import { SlidersHorizontal, X } from 'lucide-react';
import { memo, type ReactNode } from 'react';

import { FieldError } from '../api/problem.ts';
import { capitalized } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Checkbox, Field, Input, privateInput, Select } from '../controls/fields.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { typeName } from '../values/difference.tsx';

/** A rule in the form. Its texts are absent until the user types them, so that an untouched rule is stored as it was. */
export interface Draft extends VariableRule {
  readonly id: number;
  readonly isOpen?: boolean;
  readonly allowedText?: string;
  readonly ageText?: string;
}

export const fieldOfRule = ({ id }: Draft, property: string): string => `rule_${id}_${property}`;

export function ruleOf(draft: Draft): VariableRule {
  const { id: _id, isOpen: _isOpen, allowedText, ageText, ...rule } = draft;
  if (allowedText !== undefined) rule.allowed = allowedText.split('\n').filter(Boolean);
  if (ageText === '') delete rule.maxAge;
  else if (ageText !== undefined) {
    const ms = parseDurationMs(ageText);
    if (!ms) throw new FieldError(fieldOfRule(draft, 'max_age'), 'Enter a duration such as 90d or 12h.');
    rule.maxAge = durationFromMs(Math.ceil(ms));
  }
  return rule;
}

export const emptyRule = create(VariableRuleSchema, { required: true });

const types = VariableTypeSchema.values.map(({ number }) => [number, number === 0 ? 'any' : typeName(number)] as const);

interface RuleProps {
  readonly draft: Draft;
  /** The names to propose. */
  readonly names: readonly string[];
  /** Null removes the rule. */
  readonly onChange: (id: number, change: Partial<Draft> | null) => void;
}

/** A schema can have 1,024 rules, so typing renders only one of them. */
export const RuleFields = memo(function RuleFields({ draft, names, onChange }: RuleProps): ReactNode {
  const { id, name, isOpen = false, maxAge } = draft;
  const text = (property: 'name' | 'min' | 'max' | 'pattern' | 'description', label: string) => ({
    label,
    field: fieldOfRule(draft, property),
    value: draft[property],
    onChange: ({ target }: { target: { value: string } }) => onChange(id, { [property]: target.value }),
  });
  const mark = (property: 'required' | 'secret' | 'local', hint = '') => (
    <Checkbox
      label={capitalized(property)}
      hint={hint}
      checked={draft[property]}
      onChange={({ target }) => onChange(id, { [property]: target.checked })}
    />
  );
  return (
    <div className="rule" role="group" aria-label={`Rule ${name}`}>
      <div className="rule-head">
        <NameInput kind="variable" names={names} required autoFocus={name === ''} {...text('name', 'Variable')} />
        <Select
          label="Type"
          choices={types}
          value={draft.type}
          onChange={({ target }) => onChange(id, { type: Number(target.value) as Draft['type'] })}
        />
        {mark('required')}
        {mark('secret')}
        <Button
          look="quiet"
          icon={SlidersHorizontal}
          label="More rules"
          aria-expanded={isOpen}
          onClick={() => onChange(id, { isOpen: !isOpen })}
        />
        <Button look="quiet" icon={X} label="Remove the rule" onClick={() => onChange(id, null)} />
      </div>
      {isOpen && (
        <div className="pair">
          <Input {...text('min', 'At least')} hint="For a number or a duration" />
          <Input {...text('max', 'At most')} />
          <Input {...text('pattern', 'Pattern')} hint="RE2, for the whole value" />
          <Field label="Allowed values" hint="One on each line" field={fieldOfRule(draft, 'allowed')}>
            {(inputId, state) => (
              <textarea
                id={inputId}
                {...privateInput}
                {...state}
                value={draft.allowedText ?? draft.allowed.join('\n')}
                onChange={({ target }) => onChange(id, { allowedText: target.value })}
              />
            )}
          </Field>
          <Input
            label="Maximum age"
            hint="Such as 90d. Older values are reported."
            field={fieldOfRule(draft, 'max_age')}
            value={draft.ageText ?? (maxAge ? durationText(durationMs(maxAge)) : '')}
            onChange={({ target }) => onChange(id, { ageText: target.value })}
          />
          <Input {...text('description', 'Description')} />
          {mark('local', 'A promotion skips it.')}
        </div>
      )}
    </div>
  );
});
