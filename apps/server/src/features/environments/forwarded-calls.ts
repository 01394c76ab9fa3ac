import { type BatchGetRequest, Consistency, Environments, type ListRequest, Sessions } from '@env-cli/wire';

import type { CallContext } from '../../calls/admission/call-context.ts';
import type { Handler } from '../../calls/call-path.ts';
import type { PlacedReads } from '../../calls/reads/placed-reads.ts';
import type { Hop, RegionCalls } from '../../calls/regions/region-calls.ts';
import type { RegionWrites } from '../../calls/regions/region-writes.ts';
import { writtenNames } from '../../calls/regions/write-route.ts';
import type { Selection } from '../../calls/requests/selection.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { previewedWrite } from '../../calls/rights/environment-demands.ts';
import type { EnvironmentsController } from './environments.controller.ts';
import type { PreviewController } from './preview.controller.ts';
import { selectionOfBatch, selectionOfDiff, selectionOfList, selectionOfOne } from './read-selections.ts';
import type { SessionsController } from './sessions/sessions.controller.ts';
import type { SpanningReads } from './spanning/spanning-reads.ts';

interface HomeParts {
  readonly reads: PlacedReads;
  readonly writes: RegionWrites;
  readonly environments: EnvironmentsController;
  readonly previews: PreviewController;
  readonly sessions: SessionsController;
  readonly spanning: SpanningReads;
}

/** Lets other regions forward calls for the placements whose home is here. */
export function acceptForwardedCalls(
  calls: RegionCalls,
  { reads, writes, environments, previews, sessions, spanning }: HomeParts,
): void {
  const read =
    <Request>(handler: Handler<Request, Encoded>, select: (request: NoInfer<Request>) => Selection) =>
    async (request: Request, context: CallContext, { peer }: Hop): Promise<Encoded> => {
      await reads.admit(context, select(request), peer);
      return handler(request, context);
    };
  const { method } = Environments;
  calls.accept(method.get, async (request, context, { peer }) => {
    await reads.admit(context, selectionOfOne(request), peer, request.options?.consistency === Consistency.EVENTUAL);
    return environments.get(request, context);
  });
  const batchGet = read<BatchGetRequest>(environments.batchGet.bind(environments), selectionOfBatch);
  const list = read<ListRequest>(environments.list.bind(environments), selectionOfList);
  calls.accept(method.batchGet, (request, context, hop) =>
    hop.details === null ? batchGet(request, context, hop) : spanning.batchPart(request, context, hop),
  );
  calls.accept(method.list, (request, context, hop) =>
    hop.details === null ? list(request, context, hop) : spanning.listPart(request, context, hop),
  );
  calls.accept(method.history, read(environments.history.bind(environments), selectionOfOne));
  calls.accept(method.diff, read(environments.diff.bind(environments), selectionOfDiff));
  calls.accept(
    method.preview,
    read(previews.preview.bind(previews), (request) => writtenNames(previewedWrite(request))),
  );
  calls.accept(method.write, (request, context, hop) =>
    environments.writeWith({ write: () => writes.atHome.write(context, request, hop) }, request, context),
  );
  calls.accept(Sessions.method.close, (request, context) => sessions.close(request, context));
}
