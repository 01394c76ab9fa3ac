/** The tables of options as data for the forms of the console. Its bundle contains only the values of these exports. */
import type { MirrorProvider, TargetOption } from '@env-cli/provider-common';
import { durationText } from '@env-cli/support';

import { mirrorProviders } from './providers.ts';

export interface FormField {
  /** As in `TargetOption`. */
  readonly property: string;
  readonly label: string;
  readonly hint: string;
  /** The name of the option in refusals of a member. */
  readonly key: string | null;
  /** The choices of a list, or the kind of input. */
  readonly input: readonly string[] | 'switch' | 'integer' | 'duration' | 'mirror' | 'text';
  /** What an empty field means. Empty if the option is required. */
  readonly byDefault: string;
  /** Whether the form shows it at once. */
  readonly isMain: boolean;
  readonly canUpdate: boolean;
}

export interface ProviderForm {
  readonly name: string;
  readonly text: string;
  /** As in `StoreFacts`, or empty. Null: the target is no store, and cannot be adopted. */
  readonly stampEffect: string | null;
  /** Positions in {@link formFields}, because providers share most options. */
  readonly fields: readonly number[];
}

/** A provider with this many options shows all at once. */
const fewOptionsMax = 4;

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

function wordsOf(property: string): string {
  return property
    .replace(/Ms$/, '')
    .replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
    .replaceAll(/\b(?:id|arn|kms)\b/g, (word) => word.toUpperCase());
}

function defaultOf({ default: value, defaultText, argument }: TargetOption): string {
  if (argument === 'duration' && value !== null) return durationText(Number(value));
  return defaultText?.replaceAll('`', '') ?? value ?? '';
}

function inputOf({ flag, choices, argument }: TargetOption): FormField['input'] {
  if (!flag.includes('<')) return 'switch';
  if (flag.endsWith('<mirror>')) return 'mirror';
  return choices ?? (argument === 'integer' || argument === 'duration' ? argument : 'text');
}

function fieldOf(option: TargetOption, siblings: readonly TargetOption[]): FormField {
  const { property, key, text, canUpdate = false } = option;
  const nameOf = (flag: string): string =>
    `the ${wordsOf(siblings.find((each) => each.flag.split(' ')[0] === flag)?.property ?? flag.slice(2))}`;
  return {
    property,
    label: capitalized(wordsOf(property)),
    hint: capitalized(text.replaceAll(/--[a-z-]+/g, nameOf)),
    key,
    input: inputOf(option),
    byDefault: defaultOf(option),
    isMain: option.default === null || siblings.length <= fewOptionsMax,
    canUpdate,
  };
}

const providers: readonly MirrorProvider[] = Object.values(mirrorProviders);
const texts = providers.map(({ options }) => options.map((option) => JSON.stringify(fieldOf(option, options))));
const distinct = [...new Set(texts.flat())];

export const formFields: readonly FormField[] = distinct.map((text) => JSON.parse(text) as FormField);

export const providerForms: readonly ProviderForm[] = providers.map(({ name, text, store }, at) => ({
  name,
  text: capitalized(text),
  stampEffect: store && (store.stampEffect ?? ''),
  fields: texts[at]!.map((field) => distinct.indexOf(field)),
}));
