import { contentOf, type Edit, isSecretAfter, parseReason, type PendingChange, startOf } from '@env-cli/editing';
import { type ChangeRequest, type Variable, View } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { readEnvironments } from '../api/environments.ts';
import { lastIdentity, type RightCheck } from '../api/identity.ts';
import { pending, resumed, stage } from '../editing/pending.ts';
import { isOwn } from '../environments/definitions.ts';
import { changesOf } from './request-changes.tsx';

/** Why pending changes cannot repeat a request, or null. */
export function obstacleOfResume(request: ChangeRequest, missing: RightCheck): string | null {
  const { targets, runTime, temporarySeconds, reason } = request;
  // It would delete the present value, and give the new name an earlier one.
  if (parseReason(reason).renamedFrom) return 'It has the value from the time of the rename. Rename the variable again.';
  if (runTime !== undefined || temporarySeconds > 0n) return 'Schedules and temporary values need the command line.';
  if (targets.some(({ actions }) => actions.some((action) => action !== 'set' && action !== 'unset')))
    return 'It changes more than variables. Make the change again in its dialog.';
  return targets.map(({ environment, actions }) => actions[0] && missing('write', environment)).find(Boolean) ?? null;
}

/** A stored write does not show whether it removes a property or leaves it alone. So a secret stays one, and so does a comment. */
function editOf(before: Variable | undefined, after: Variable, isKnown: boolean): Edit {
  const { type, comment, expireTime } = after;
  const { secret } = after.template ?? after;
  return {
    ...contentOf(after),
    ...((isKnown || secret) && { secret }),
    ...(after.template === undefined && (isKnown || type !== 0) && { type }),
    ...((isKnown || comment !== '') && { comment }),
    ...((expireTime ?? before?.expireTime) && { expireSeconds: expireTime?.seconds ?? 0n }),
  };
}

/** Adds the changes of a request to the pending ones. Returns those that the review does not show to the user. */
export async function resume({ number, targets, reason, author }: ChangeRequest): Promise<string[]> {
  if (pending.get().size > 0) throw new Error('Save or discard your pending changes first.');
  const names = targets.flatMap(({ environment, actions }) => (actions.length > 0 ? environment : []));
  const [review, environments] = await Promise.all([api.requests.show({ number, view: View.FULL }), readEnvironments(names)]);
  if (review.nonce.length === 0) throw new Error('The request has ended, and no longer has its values.');
  const { preview } = review;
  const changes: PendingChange[] = [];
  const lacking = preview?.truncated ? ['each change that the review is too large to show'] : [];
  for (const present of environments) {
    const isHere = ({ environment }: { readonly environment: string }): boolean => environment === present.name;
    const { variables, variableCount } = targets.find(isHere)!;
    for (const { name, before, after } of changesOf(review).find(isHere)?.variables ?? []) {
      // A preview also has the templates that follow their parts.
      if (variables.length === variableCount && !variables.includes(name)) continue;
      const start = startOf(present, name);
      if (!after || !isOwn(after)) {
        if (before && isOwn(before)) changes.push({ ...start, edit: null });
      } else if (Object.keys(contentOf(after)).length === 0) lacking.push(`${name} in ${present.name}`);
      else {
        const edit = editOf(before, after, !start.base || preview !== undefined);
        changes.push({ ...start, edit });
        if (edit.secret === undefined && isSecretAfter({ ...start, edit }))
          lacking.push(`the removal of the secret mark of ${name} in ${present.name}`);
      }
    }
  }
  stage(changes);
  if (pending.get().size === 0 && lacking.length === 0) throw new Error('The environments already have these values.');
  // The request stays open if it has a value that the new one lacks.
  if (pending.get().size > 0)
    resumed.set({ number, reason, closes: author === lastIdentity()!.principal && lacking.length === 0 });
  return lacking;
}
