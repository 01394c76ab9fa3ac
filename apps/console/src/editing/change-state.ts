import {
  hasContent,
  isConflict,
  isSecretAfter,
  isTemplateAfter,
  type PendingChange,
  type SeenEnvironment,
  type SeenVariable,
} from '@env-cli/editing';
import { encodeUtf8 } from '@env-cli/support';

export const toneOfState = { Added: 'good', Changed: 'accent', Override: 'accent', Deleted: 'bad', Conflict: 'warn' } as const;
export type ChangeState = keyof typeof toneOfState;

/** A watch can report the own write before its response, so a change that is being saved has no conflict. */
export function stateOf(
  change: PendingChange,
  present: SeenEnvironment | undefined,
  sent: ReadonlySet<PendingChange>,
): ChangeState {
  if (present !== undefined && !sent.has(change) && isConflict(change, present)) return 'Conflict';
  if (change.edit === null) return 'Deleted';
  if (change.base?.origin !== undefined) return 'Override';
  return change.base === undefined ? 'Added' : 'Changed';
}

/** The variable as a masked read would show it after the change. An empty secret that the user has entered stays visible. */
export function variableAfter(change: PendingChange): SeenVariable | undefined {
  const { base, edit } = change;
  if (edit === null) return undefined;
  const secret = isSecretAfter(change);
  const kept = { type: 0, comment: '', valueBytes: 0n, valueHash: '', modifyRevision: 0n, ...base };
  const { value, template: text, expireSeconds, ...properties } = edit;
  // An expiry belongs to a value, and ends with it.
  const seconds = expireSeconds ?? (hasContent(edit) ? undefined : base?.expireTime?.seconds);
  const own = { ...kept, ...properties, origin: undefined, expireTime: seconds ? { seconds } : undefined };
  if (isTemplateAfter(change)) {
    const template = { secret, text: secret ? undefined : (text ?? base?.template?.text) };
    // Only the cluster knows the result of a new template, and whether it still has a secret part.
    const hasSecretPart = base?.secret === true && base.template?.secret === false;
    const result = text === undefined && !secret ? base!.value : undefined;
    return { ...own, template, secret: secret || hasSecretPart, type: 0, value: result, valueHash: '' };
  }
  const replaced = value === undefined ? {} : { valueBytes: BigInt(encodeUtf8(value).length), valueHash: '' };
  return { ...own, ...replaced, template: undefined, secret, value: secret && value !== '' ? undefined : (value ?? base?.value) };
}
