import { contentOf, type Edit, type PendingChange, startOf } from '@env-cli/editing';
import { type ChangeRequest, type Variable, View } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { readEnvironments } from '../api/environments.ts';
import { lastIdentity, type RightCheck } from '../api/identity.ts';
import { pending, resumed, stage } from '../editing/pending.ts';
import { isOwn } from '../environments/definitions.ts';
import { changesOf } from './request-changes.tsx';

/** Why pending changes cannot repeat a request, or null. */
export function obstacleOfResume({ targets, runTime, temporarySeconds }: ChangeRequest, missing: RightCheck): string | null {
  if (runTime !== undefined || temporarySeconds > 0n) return 'Schedules and temporary values need the command line.';
  if (targets.some(({ actions }) => actions.some((action) => action !== 'set' && action !== 'unset')))
    return 'It changes more than variables. Make the change again in its dialog.';
  return targets.map(({ environment, actions }) => actions[0] && missing('write', environment)).find(Boolean) ?? null;
}

/** A stored write does not show whether it removes a property or leaves it alone. So a secret stays one, and so does a comment. */
function editOf(after: Variable, isNew: boolean, isStored: boolean): Edit {
  const { type, comment, expireTime } = after;
  const { secret } = after.template ?? after;
  const isKnown = isNew || !isStored;
  return {
    ...contentOf(after),
    ...((isKnown || secret) && { secret }),
    ...(after.template === undefined && (isKnown || type !== 0) && { type }),
    ...((isKnown || comment !== '') && { comment }),
    ...(expireTime && { expireSeconds: expireTime.seconds }),
  };
}

/** Adds the changes of a request to the pending ones. Returns the variables for which it shows no value to the user. */
export async function resume({ number, targets, reason, author }: ChangeRequest): Promise<string[]> {
  if (pending.get().size > 0) throw new Error('Save or discard your pending changes first.');
  const names = targets.flatMap(({ environment, actions }) => (actions.length > 0 ? environment : []));
  const [review, environments] = await Promise.all([api.requests.show({ number, view: View.FULL }), readEnvironments(names)]);
  if (review.nonce.length === 0) throw new Error('The request has ended, and no longer has its values.');
  const [changes, lacking]: [PendingChange[], string[]] = [[], []];
  for (const present of environments)
    for (const { name, before, after } of changesOf(review).find((each) => each.environment === present.name)?.variables ?? []) {
      const start = startOf(present, name);
      if (!after || !isOwn(after)) {
        if (before && isOwn(before)) changes.push({ ...start, edit: null });
      } else if (Object.keys(contentOf(after)).length === 0) lacking.push(`${name} in ${present.name}`);
      else changes.push({ ...start, edit: editOf(after, !start.base, review.preview === undefined) });
    }
  stage(changes);
  if (pending.get().size === 0 && lacking.length === 0) throw new Error('The environments already have these values.');
  // The request stays open if it has a value that the new one lacks.
  if (pending.get().size > 0)
    resumed.set({ number, reason, closes: author === lastIdentity()!.principal && lacking.length === 0 });
  return lacking;
}
