import { create } from '@bufbuild/protobuf';
import { type Federation, mayHold, placedAt } from '@env-cli/regions';
import { Consistency, ReadOptionsSchema, Redactions, type RedactRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { environmentName, namespaceOf, variableName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { RedactionCheck } from './redaction-check.ts';

const { typeName: service, method } = Redactions;

/** The gRPC service `envcli.v1.Redactions`. */
@Controller()
export class RedactionsController {
  constructor(
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
  ) {}

  @GrpcMethod(service, 'Redact')
  async redact(request: RedactRequest, context: CallContext): Promise<Encoded> {
    const { reads } = this;
    const [namespace, environment] = [namespaceOf(request), environmentName(request.name, 'name')];
    const variable = variableName(request.variable, 'variable');
    const strong = reads.requirementsOf(create(ReadOptionsSchema, { consistency: Consistency.STRONG }));
    const federationOf = ({ tables }: Snapshot): Federation | null => reads.regions?.known.in(tables) ?? null;
    // A copy must have caught up with its home. Earlier values could otherwise arrive after the redaction.
    const selection = { namespace, names: [environment], isPast: false };
    await reads.regions
      ?.serveHere(reads, context, selection, strong, () => new Uint8Array())
      .catch((error: unknown) => {
        // The usual advice, to call the home, would leave the history of this region as it is.
        const isDelayed = error instanceof Refused && 'copy' in error.refusal && error.refusal.copy === 'delayed';
        throw isDelayed ? new Refused({ code: 'redaction-blocked', obstacle: 'delayed', environment, variable }) : error;
      });
    const { check, otherRegions, header } = await reads.readLocal(context, strong, (snapshot) => ({
      check: new RedactionCheck(snapshot, federationOf(snapshot), { namespace, environment, variable }),
      otherRegions: otherRegionsOf(federationOf(snapshot), namespace, environment),
      header: snapshot.header,
    }));
    await check.run((step) => reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, step));
    // The command has the checked revision, so a later write cannot invalidate the check.
    const body = { kind: 'redact', environment, variable, revision: check.revision } as const;
    const done = request.dryRun ? null : await this.writes.propose(context, body, { namespace, session: null, reason: '' });
    const response = { revision: BigInt(check.revision), otherRegions };
    return responseOf(method.redact.output, done === null ? header : reads.headerOf(context, done), response);
  }
}

function otherRegionsOf(federation: Federation | null, namespace: string, name: string): string[] {
  const placed = federation && placedAt(federation, namespace, name);
  if (placed === null) return [];
  const { settings, tenure } = placed.placement;
  const others = federation!.regions.filter((region) => region.number !== federation!.number);
  return others
    .filter((region) => region.number === tenure.home || settings.spread !== undefined || mayHold(settings, region))
    .map((region) => region.name)
    .toSorted();
}
