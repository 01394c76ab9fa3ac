import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { type ChangeRequest, getEnvironment, type Preview, type RequestState, type WriteBody } from '@env-cli/environments';
import { type ChangeReader, VariableFinder } from '@env-cli/keyspace';
import { isResponsible, readMirrors, selects } from '@env-cli/mirroring';
import { type ChangeRequestsShowResponseSchema, PreviewResponseSchema } from '@env-cli/wire';

import { rpcStatusOf } from '../../calls/errors/status.ts';
import type { ReadRequirements } from '../../calls/reads/read-requirements.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { noMirrors } from '../../calls/rights/mirror-selections.ts';
import { shownRefusal } from '../../calls/rights/shown-refusal.ts';
import { withBlindInputs } from '../../calls/writes/blind-inputs.ts';
import { previewOf } from '../../calls/writes/checked-proposals.ts';
import { consequencesOf } from '../environments/previews/consequences.ts';
import { PreviewSight, shownCountOf } from '../environments/previews/preview-sight.ts';
import { respondToPreview } from '../environments/responses.ts';
import { lateDependentsOf } from './late-dependents.ts';
import { hiddenOriginsOf } from './request-origins.ts';

export type Review = Omit<MessageInitShape<typeof ChangeRequestsShowResponseSchema>, '$typeName'>;

/** The named environments, the protected dependents, and then the others. A response that is too large loses its end. */
export function inReviewOrder(
  { tables, policies }: RequestState,
  { namespace, targets }: ChangeRequest,
  changes: readonly ChangeReader[],
): ChangeReader[] {
  const rankOf = ({ name }: ChangeReader): number => {
    if (targets.some(({ environment, actions }) => environment === name && actions.length > 0)) return 0;
    return policies.protectionsOf(tables, namespace, name).length > 0 ? 1 : 2;
  };
  return [0, 1, 2].flatMap((rank) => changes.filter((change) => rankOf(change) === rank));
}

/** The fields of a review that tell what an open request would do now. */
export function effectOf(
  snapshot: Snapshot,
  requirements: ReadRequirements,
  state: RequestState,
  request: ChangeRequest,
  write: WriteBody,
): Review {
  const { tables, rights } = snapshot;
  const { namespace, author } = request;
  const reveals = (name: string): boolean => rights.allows('reveal', { namespace, name });
  const restored = write.operations.find(({ kind, environment }) => kind === 'restore' && !reveals(environment));
  if (restored !== undefined)
    return {
      noPreview: `The changes of a rollback show whether two secrets are equal, so they need the right reveal for ${restored.environment}.`,
    };
  const finders = new Map(
    request.targets.map(({ environment: name }) => {
      const found = getEnvironment(tables, { namespace, name, revision: null });
      return [name, found.kind === 'found' ? new VariableFinder(found.environment) : null];
    }),
  );
  const blind = withBlindInputs(write, (name, variable) => finders.get(name)?.find(variable)?.secret !== false && !reveals(name));
  const proposal = internalProposal(blind, { principal: author.principal, namespace });
  // Values are checked against schemas at the submission and at the execution. Here, the result could describe a secret.
  const preview = previewOf(tables, proposal, { isAtCopy: false, skipsCheck: () => true });
  if (preview.result.kind === 'refused') {
    const { message } = rpcStatusOf(shownRefusal(preview.result.refusal, proposal, rights, noMirrors));
    return { noPreview: `The write would be refused now: ${message}` };
  }
  const late = lateDependentsOf({ ...preview, namespace, body: write }, state.policies, rights);
  const tried = {
    ...preview,
    namespace,
    body: write,
    changes: inReviewOrder(state, request, [...preview.changes, ...late.changes]),
  };
  const sight = new PreviewSight(snapshot, tried, hiddenOriginsOf(snapshot, request));
  const surroundings = { federation: state.federation, request: request.number };
  const consequences = consequencesOf(snapshot, surroundings, tried, sight, [...sight.notes, ...late.notes]);
  const changed = new Set(
    tried.changes.filter((each) => finders.has(each.name) && shownCountOf(each, sight) > 0).map(({ name }) => name),
  );
  for (const isBrief of [false, true]) {
    const bytes = respondToPreview(snapshot, requirements, tried, { sight, consequences, isBrief });
    const shown = fromBinary(PreviewResponseSchema, bytes);
    if (shown.changes.every(({ environment, variables }) => variables.length > 0 || !changed.has(environment)))
      return {
        preview: { ...shown, protected: [] },
        mirrors: mirrorsOf(state, rights, namespace, tried),
        freezeDependents: write.options?.freezes ?? false,
      };
  }
  const problem = 'The changes are too large for a review. Close the request, and submit one for each environment.';
  return { noPreview: problem, notApprovable: problem };
}

function mirrorsOf(
  { tables, federation }: RequestState,
  rights: CallerRights,
  namespace: string,
  { changes }: Preview,
): string[] {
  const visible = changes.filter((change) => rights.allows('read', change));
  return readMirrors(tables, namespace)
    .filter((mirror) =>
      visible.some(
        (change) =>
          isResponsible(mirror, federation, change.name) &&
          (selects(mirror, change.name, change.kind === 'deleted' ? null : change.labelsAfter()) ||
            selects(mirror, change.name, change.before === null ? null : change.labelsBefore())),
      ),
    )
    .map(({ definition }) => definition.name);
}
