import { isConflict } from './conflict.ts';
import {
  type Edit,
  hasContent,
  isDerived,
  isOwn,
  isSecretAfter,
  isTemplateAfter,
  keptMark,
  type PendingChange,
  type SeenEnvironment,
} from './pending-change.ts';
import { isPublicName, proposesSecret } from './secret-likeness.ts';

/** The limit of the cluster for one write. */
export const conditionsMax = 500;

export interface PlannedUpdate extends Edit {
  readonly name: string;
  readonly keepValue: boolean;
  readonly noGuess?: true;
}

/** The part of a write for one environment. */
export interface PlannedEnvironment {
  readonly environment: string;
  readonly createIfAbsent: boolean;
  readonly set: readonly PlannedUpdate[];
  readonly unset: readonly string[];
  /** Without a name, the revision is that of the environment. */
  readonly conditions: readonly { readonly name?: string; readonly revision: bigint }[];
}

/** Plans the changes of the given environments. Returns null if one of them has a conflict. */
export function planWrite(changes: readonly PendingChange[], present: readonly SeenEnvironment[]): PlannedEnvironment[] | null {
  const parts = present.map((seen) => ({ seen, own: changes.filter(({ environment }) => environment === seen.name) }));
  if (parts.some(({ seen, own }) => own.some((change) => isConflict(change, seen)))) return null;
  return parts.map(({ seen, own }) => ({
    environment: seen.name,
    createIfAbsent: own.every(({ createsEnvironment }) => createsEnvironment),
    set: own.filter(({ edit }) => edit !== null).map(updateOf),
    unset: own.filter(({ edit }) => edit === null).map(({ name }) => name),
    // The later revision of the environment is safe, because that state has no conflict.
    conditions:
      changes.length > conditionsMax
        ? [{ revision: seen.modifyRevision }]
        : own.map(({ name, base }) => ({ name, revision: base?.modifyRevision ?? 0n })),
  }));
}

function updateOf(change: PendingChange): PlannedUpdate {
  const { name, base, edit } = change;
  const inherited = base?.origin === undefined ? {} : { type: base.type, comment: base.comment };
  const { secret: _mark, type, ...touched }: Edit = { ...inherited, ...edit };
  const secret = isSecretAfter(change);
  // An explicit `false` stores the value without encryption, so the write contains only a mark that changes.
  // A derived secret can lack a mark of its own.
  const mark = secret !== (keptMark(change) ?? false) || (secret && isDerived(base)) ? { secret } : {};
  const typed = type === undefined || isTemplateAfter(change) ? {} : { type };
  // The user has seen the mark of a new variable. Without a reason for a guess, the member can still know a mark from the history.
  const value = edit?.value;
  const isChosenPlain = !secret && !isOwn(base) && value !== undefined && !isPublicName(name) && proposesSecret(name, value);
  return { name, keepValue: !hasContent(edit), ...touched, ...typed, ...mark, ...(isChosenPlain && { noGuess: true }) };
}
