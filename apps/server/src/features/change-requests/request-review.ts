import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type ChangeRequest,
  getEnvironment,
  obstacleOf,
  type Preview,
  protectionsOfRequest,
  refusalOfApproval,
  type RequestState,
  writeOfRequest,
} from '@env-cli/environments';
import { VariableFinder } from '@env-cli/keyspace';
import { isResponsible, readMirrors, selects } from '@env-cli/mirroring';
import { type ChangeRequestsShowResponseSchema, PreviewResponseSchema } from '@env-cli/wire';

import type { ApiRefusal } from '../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import type { ReadRequirements } from '../../calls/reads/read-requirements.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { CallerRights } from '../../calls/rights/caller-rights.ts';
import { noMirrors } from '../../calls/rights/mirror-selections.ts';
import { shownRefusal } from '../../calls/rights/shown-refusal.ts';
import { withBlindInputs } from '../../calls/writes/blind-inputs.ts';
import { previewOf } from '../../calls/writes/checked-proposals.ts';
import { respondToPreview } from '../environments/responses.ts';
import { requestMessageOf } from './request-messages.ts';
import { demandsOfApprover, demandsOfClosing } from './request-rights.ts';

type Review = Omit<MessageInitShape<typeof ChangeRequestsShowResponseSchema>, '$typeName'>;

/** The fields of the response to `ChangeRequests.Show`. */
export function reviewOf(
  snapshot: Snapshot,
  requirements: ReadRequirements,
  state: RequestState,
  request: ChangeRequest,
): Review {
  const { rights } = snapshot;
  const refusal = refusalOfApproval(state, request, rights.identity) ?? denialOf(state, rights, request);
  const isRepeated = refusal === null && request.approvals.some(({ principal }) => principal === rights.identity.principal);
  const review = {
    request: requestMessageOf(state, rights, request),
    notApprovable: isRepeated ? 'You have approved this request already.' : refusal === null ? '' : rpcStatusOf(refusal).message,
  };
  if (request.closure !== null) return review;
  const protections = protectionsOfRequest(state, request);
  return {
    ...review,
    nonce: request.nonce,
    canClose: rights.allowsAll(() => demandsOfClosing(request, protections, rights, rights.identity)),
    // The preview of an outdated request would show a change that cannot happen, and could show a value that has become a secret.
    ...(obstacleOf(state, request) === null && effectOf(snapshot, requirements, state, request)),
  };
}

/** Unlike `require`, it records no denial. */
function denialOf(state: RequestState, rights: CallerRights, request: ChangeRequest): ApiRefusal | null {
  const demands = demandsOfApprover(request, protectionsOfRequest(state, request), rights.identity);
  const missing = demands.filter((demand) => !rights.allowsAll(() => [demand]));
  return missing.length === 0 ? null : CallerRights.denial(rights.identity, missing).refusal;
}

function effectOf(snapshot: Snapshot, requirements: ReadRequirements, state: RequestState, request: ChangeRequest): Review {
  const { tables, rights } = snapshot;
  const { namespace, author } = request;
  const reveals = (name: string): boolean => rights.allows('reveal', { namespace, name });
  const write = writeOfRequest(tables, request);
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
  const changed = new Set(
    preview.changes.filter((each) => finders.has(each.name) && each.variableChangeCount > 0).map(({ name }) => name),
  );
  for (const isBrief of [false, true]) {
    const bytes = respondToPreview(snapshot, requirements, namespace, { ...preview, body: write }, { isBrief });
    const shown = fromBinary(PreviewResponseSchema, bytes);
    if (shown.changes.every(({ environment, variables }) => variables.length > 0 || !changed.has(environment)))
      return {
        preview: { ...shown, protected: [] },
        mirrors: mirrorsOf(state, rights, namespace, preview),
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
