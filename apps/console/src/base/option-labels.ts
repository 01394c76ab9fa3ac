// Members propose options and commands of the command line. Their names are stable, so the console replaces them by its own controls.
// The words around them stay as the member wrote them.

import { formFields } from '@env-cli/provider-registry/forms';

import { capitalized } from './wording.ts';

/** The labels of the adoption dialog, by option. */
export const adoptionLabels = {
  into: 'Folder in the cluster',
  exclude: 'Leave out',
  overwrite: 'Overwrite in the cluster',
  'allow-empty': 'Allow empty values',
  merge: 'Add variables to the store',
  'adopt-managed': 'Adopt managed',
  'follow-home': 'Follow the home',
  probe: 'Check the permissions',
} as const;

export const selfApprovalLabel = 'Any writer can approve, also the author';

const adoptionTerms: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Object.entries(adoptionLabels).map(([name, label]) => [name, `the option “${label}”`])),
  into: `another “${adoptionLabels.into}”`,
  exclude: `the field “${adoptionLabels.exclude}”`,
  layout: '“Layout”',
  'name-template': '“Name template”',
  tag: '“Tags”',
  'kms-key-id': '“KMS key ID”',
};

/** By the verb and the option of a command. */
const commandTerms = [
  ['edit', '--request', 'a change request'],
  ['mirror update', '--prefix', '“Change” on the page of the mirror'],
] as const;

/** A quoted command of any program, or an option outside of one. */
const commandOrOption = /`[^`]*`|(?<!\w)'(?:[^'\s]+ )(?:'[^'\s]*'(?= )|[^'])*'|(?<= )--([a-z][a-z-]*)/g;

function withTerms(message: string, termOf: (option: string) => string | undefined): string {
  return message.replaceAll(commandOrOption, (found, option: string | undefined) => {
    if (option !== undefined) return termOf(option) ?? found;
    const words = found.slice(1, -1).split(' ');
    return commandTerms.find(([verb, flag]) => found.startsWith(`env-cli ${verb} `, 1) && words.includes(flag))?.[2] ?? found;
  });
}

function mirrorTermOf(option: string): string | undefined {
  const label = capitalized(option.replaceAll('-', ' '));
  const exists = ['Adopt managed', 'Encrypt adopted'].includes(label) || formFields.some((field) => field.label === label);
  return exists ? `the option "${label}"` : undefined;
}

/** A message about a mirror, with the labels of its form. */
export function withLabels(message: string): string {
  return withTerms(message, mirrorTermOf);
}

/** A message about an adoption, with the labels of its dialog. */
export function withAdoptionLabels(message: string): string {
  return withTerms(message, (option) => (Object.hasOwn(adoptionTerms, option) ? adoptionTerms[option] : mirrorTermOf(option)));
}

/** A message about a protection, with the labels of its dialog. */
export function withProtectionLabels(message: string): string {
  return withTerms(message.replaceAll('`env-cli protect`', 'the protection'), (option) => {
    if (option === 'self-approval') return `the option “${selfApprovalLabel}”`;
    return ['authors', 'pipelines', 'exempt', 'emergency'].includes(option) ? `“${capitalized(option)}”` : undefined;
  });
}
