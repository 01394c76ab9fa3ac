import type { PromotionStep } from '@env-cli/editing';
import type { Variable } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import type { Preview } from '../api/preview.ts';
import { Checkbox } from '../controls/fields.tsx';
import { Facts } from '../controls/labels.tsx';
import { DifferenceList } from '../values/difference-list.tsx';
import { type Promotion, stepsOf } from './promotion.ts';
import { differencesBeside, reasonsToStay } from './staying.ts';

type Step = PromotionStep<Variable>;

/** The differences that a promotion applies, and those that stay. */
export function Plan({
  promotion,
  steps,
  isSelection,
  preview,
}: {
  readonly promotion: Promotion;
  readonly steps: readonly Step[];
  readonly isSelection: boolean;
  readonly preview: Preview;
}): ReactNode {
  const { to: target } = promotion;
  const previewed = preview.result?.changes.find(({ environment }) => environment === target.name);
  const results = new Map(previewed?.variables.map(({ name, after }) => [name, after]));
  const afterOf = (step: Step): Variable | undefined => {
    if (results.has(step.name) || step.kind !== 'set') return results.get(step.name);
    // A template can have another result in the target.
    return step.variable.template ? { ...step.variable, value: undefined } : step.variable;
  };
  const variables = steps
    .filter(({ kind }) => kind === 'set' || kind === 'delete')
    .map((step) => ({ name: step.name, before: target.variables.get(step.name), after: afterOf(step) }));
  const reasons = [
    ...steps.flatMap(({ name, kind }) => (kind === 'set' || kind === 'delete' ? [] : { name, kind })),
    ...(isSelection ? [] : differencesBeside(steps, promotion)),
  ];
  const staying = Object.entries(reasonsToStay).map(([reason, title]) => {
    const names = reasons.filter(({ kind }) => kind === reason).map(({ name }) => name);
    return [title, names.length > 0 && <code key={reason}>{names.toSorted().join(', ')}</code>] as const;
  });
  return (
    <>
      <div className="change">
        {variables.length === 0 ? (
          <p className="change-head muted">
            {reasons.length > 0 && !isSelection
              ? 'No difference is promoted by itself. To move one, use “Chosen variables”.'
              : 'No variable changes.'}
          </p>
        ) : (
          <DifferenceList differences={{ variables }} />
        )}
      </div>
      {reasons.length > 0 && (
        <div className="stack tight">
          <h3>Differences that stay in {target.name}</h3>
          <Facts facts={Object.fromEntries(staying)} />
        </div>
      )}
    </>
  );
}

interface ChoiceProps {
  readonly promotion: Promotion;
  readonly chosen: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

/** Offers each variable whose promotion can have an effect. */
export function Choice({ promotion, chosen, onChange }: ChoiceProps): ReactNode {
  const steps = stepsOf(promotion, [...promotion.from.variables.keys(), ...promotion.to.variables.keys()]);
  return (
    <fieldset className="line">
      <legend>These replace own values and secrets too. A chosen secret is read, which is audited.</legend>
      {steps.map(({ name }) => (
        <Checkbox
          key={name}
          label={name}
          checked={chosen.includes(name)}
          onChange={({ target }) => onChange(target.checked ? [...chosen, name] : chosen.filter((each) => each !== name))}
        />
      ))}
    </fieldset>
  );
}
