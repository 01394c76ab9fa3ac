/** What a user should know before an adoption. No note contains a value. */
import type { MirrorDefinition } from '@env-cli/mirroring';
import type { StoredObject } from '@env-cli/outbox';

/** Terraform removes the tags that it does not know. At Google, it manages only its own labels and annotations. */
export function terraformNotesOf({ provider }: MirrorDefinition): readonly string[] {
  const start = 'If Terraform manages some of these objects, add';
  if (provider.startsWith('aws-')) return [`${start} ignore_tags { key_prefixes = ["env-cli:"] } to its AWS provider.`];
  return provider.startsWith('azure-') ? [`${start} lifecycle { ignore_changes = [tags] } to their resources.`] : [];
}

/** One object whose variable has another spelling, as a sentence. Empty if there is none. */
export function renamingExampleOf({ layout }: MirrorDefinition, objects: readonly StoredObject[]): string {
  const renamed = layout === 'blob' ? [] : objects.filter(({ key, variables }) => !key.endsWith(variables?.[0]?.name ?? ''));
  const [first] = renamed.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  return first === undefined
    ? ''
    : `Variables have other names than their objects: ${first.key} is ${first.variables![0]!.name}.`;
}
