import type { ProbeReport, ProbeRequest } from '@env-cli/outbox';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';
import { type MirrorsTestRequest, MirrorsTestResponseSchema } from '@env-cli/wire';

import { Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { proposedMirrorOf } from '../definitions/proposed-mirror.ts';
import { missingRightOfOwner } from '../rights/mirror-rights.ts';
import { planScopeOf } from './plan.ts';
import { targetAdapters } from '../targets/target-adapters.ts';

/** Throws {@link Refused} if the caller cannot control the mirror, or if the mirror must not use its target. */
export function probeRequestOf(snapshot: Snapshot, request: MirrorsTestRequest, settings: ProviderSettings): ProbeRequest {
  const { namespace, name } = request;
  if (request.definition !== undefined) {
    const proposed = proposedMirrorOf(snapshot, { ...request.definition, namespace, name }, settings);
    return { ...proposed, environments: [], hasWorkloads: false, releases: true };
  }
  const { mirror, environments } = planScopeOf(snapshot, { namespace, name, environment: '' });
  // A mirror that is being deleted needs no rights, but only because it creates nothing.
  const missingRight = missingRightOfOwner(snapshot.tables, snapshot.rights, { ...mirror, deleting: false });
  if (missingRight !== '') {
    const problem = `${missingRight}. To become the owner, run 'env-cli mirror update ${shellWord(name)} --own'`;
    throw new Refused({ code: 'mirror-target-unreadable', mirror: name, problem });
  }
  const { definition } = mirror;
  return { namespace: mirror.namespace, definition, environments, hasWorkloads: targetAdapters.hasWorkloads(definition) };
}

export function probeResponse(header: Snapshot['header'], { key, steps, remaining }: ProbeReport): Encoded {
  return responseOf(MirrorsTestResponseSchema, header, {
    passed: steps.every(({ result }) => result !== 'failed'),
    probe: key,
    steps: steps.map((step) => ({ ...step, missingPermissions: [...step.missingPermissions] })),
    remaining: [...remaining],
  });
}
