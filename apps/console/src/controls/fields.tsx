import { Search } from 'lucide-react';
import { type ComponentProps, type ReactNode, useId, useRef } from 'react';

import { isInField, useWindowEvent } from '../base/browser-state.ts';

/** Keeps input away from spell checkers, translators and autofill, which can store it or send it elsewhere. */
export const privateInput = {
  spellCheck: false,
  autoComplete: 'off',
  autoCorrect: 'off',
  autoCapitalize: 'off',
  translate: 'no',
} as const;

/** Returns the value of a field by its name. Empty for a checkbox that is not checked. */
export type FormFields = (name: string) => string;

export function fieldsOf(form: HTMLFormElement): FormFields {
  const data = new FormData(form);
  return (name) => (data.get(name) as string | null) ?? '';
}

export const namesIn = (list: string): string[] => list.split(/[\s,]+/).filter(Boolean);

interface Labelled {
  readonly label: string;
  readonly hint?: string;
}

export function Field({ label, hint, children }: Labelled & { readonly children: (id: string) => ReactNode }): ReactNode {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children(id)}
      {hint && <small>{hint}</small>}
    </div>
  );
}

export function Input({ label, hint = '', ...input }: Labelled & ComponentProps<'input'>): ReactNode {
  return (
    <Field label={label} hint={hint}>
      {(id) => <input id={id} {...privateInput} {...input} />}
    </Field>
  );
}

type Choice = string | readonly [value: string | number, title: string];

export function Select({
  label,
  hint = '',
  choices,
  ...select
}: Labelled & ComponentProps<'select'> & { readonly choices: readonly Choice[] }): ReactNode {
  const options = choices.map((choice) => (typeof choice === 'string' ? [choice, choice] : choice));
  return (
    <Field label={label} hint={hint}>
      {(id) => (
        <select id={id} {...select}>
          {options.map(([value, title]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Checkbox({ label, hint, ...input }: Labelled & ComponentProps<'input'>): ReactNode {
  return (
    <label className="checkbox">
      <input type="checkbox" {...input} />
      <span>{label}</span>
      {hint && <small>{hint}</small>}
    </label>
  );
}

/** The filter of a screen. The key `/` moves the focus to it. */
export function Filter({
  label,
  onChange,
  ...input
}: Omit<ComponentProps<'input'>, 'onChange'> & Labelled & { readonly onChange: (value: string) => void }): ReactNode {
  const ref = useRef<HTMLInputElement>(null);
  useWindowEvent('keydown', (event) => {
    if (event.key !== '/' || isInField(event)) return;
    event.preventDefault();
    ref.current!.focus();
    ref.current!.select();
  });
  return (
    <label className="filter">
      <Search />
      <input
        ref={ref}
        aria-label={label}
        placeholder={label}
        {...privateInput}
        {...input}
        onChange={({ target }) => onChange(target.value)}
      />
      <kbd aria-hidden>/</kbd>
    </label>
  );
}
