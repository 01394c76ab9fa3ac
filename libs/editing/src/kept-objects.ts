/** What the status of a mirror says about the objects that it keeps after a restore. */
import { keptSentences, shellWord } from '@env-cli/support';

interface Delivery {
  readonly environment: string;
  readonly error: string;
  readonly variables: readonly { readonly name: string; readonly error: string }[];
}

/** An environment whose target has changes that a restore has lost. */
export interface LostChanges {
  readonly environment: string;
  /** Whether an import would bring values back. */
  readonly isNewer: boolean;
  /** The variables that the target lacks, and the restored cluster has. */
  readonly removed: readonly string[];
  /** Inherited variables and templates, with the advice of the member. */
  readonly derived: Delivery['variables'];
}

/** Null if the mirror keeps nothing because of a restore. */
export function lostChangesIn({ environment, error, variables }: Delivery): LostChanges | null {
  const having = (sentence: string) => variables.filter((each) => each.error.includes(sentence));
  const isNewer = error.includes(keptSentences.newer) || having(keptSentences.newer).length > 0;
  const [removed, derived] = [having(keptSentences.removed).map(({ name }) => name), having(keptSentences.derived)];
  return isNewer || removed.length + derived.length > 0 ? { environment, isNewer, removed, derived } : null;
}

/** `namespaceFlag` is empty, or starts with a space. `next` is the command that repeats the removal. */
export function removalAdviceOf(
  { name, choice = 'all' }: { readonly name: string; readonly choice?: string | undefined },
  { environment, removed }: LostChanges,
  namespaceFlag: string,
): { readonly message: string; readonly next: string } {
  const words = `${[environment, ...removed].map(shellWord).join(' ')}${namespaceFlag}`;
  const push = `env-cli cloud sync push ${shellWord(environment)} --mirrors ${shellWord(name)}${namespaceFlag} --overwrite`;
  // Another mark also removes a variable from the target of such a mirror.
  const mark =
    choice === 'all'
      ? ''
      : ` If only the mark had changed, run \`env-cli mark ${words} ${choice === 'plain' ? '--secret' : '--no-secret'}\`.`;
  return {
    message:
      `The restore has brought back ${removed.join(', ')} in ${environment}, which the target of ${name} no longer had. ` +
      `The mirror keeps that removal. To undo it, run \`${push}\`.${mark}`,
    next: `env-cli unset ${words}`,
  };
}
