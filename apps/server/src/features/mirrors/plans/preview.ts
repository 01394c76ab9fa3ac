import { validateMirrorName } from '@env-cli/environments';
import { type MirrorDefinition, type MirrorRow, readMirror, readMirrors } from '@env-cli/mirroring';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { type Mirror, MirrorsPreviewResponseSchema } from '@env-cli/wire';

import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { MirrorSelections } from '../../../calls/rights/mirror-selections.ts';
import { definitionWarnings, maySelectSecrets } from '../definitions/definition-warnings.ts';
import { definitionOf, wireMirrorOf } from '../definitions/definition.ts';
import { requireFitForList } from './list-fit.ts';
import { requireControl, requireDefinition, requireSharedPlace } from '../rights/mirror-rights.ts';
import { demandsOfChange } from '../rights/protected-mirrors.ts';
import { requireFollowedPlacement } from '../rights/region-policy.ts';
import { requireSecretsForWorkloads } from '../definitions/variable-choice.ts';

/** Creates the response to `Preview`. It needs the rights of the change itself, because defaults show settings of the members. */
export function respondToPreview(
  snapshot: Snapshot,
  mirror: Mirror,
  settings: ProviderSettings,
): { readonly response: Encoded; readonly created: MirrorDefinition | null } {
  requireMirrorName(mirror);
  const current = readMirror(snapshot.tables, namespaceOf(mirror), mirror.name);
  const wanted = checkedMirrorOf(snapshot, mirror, current, settings);
  const response = responseOf(MirrorsPreviewResponseSchema, snapshot.header, {
    mirror: wireMirrorOf(snapshot, wanted),
    warnings: [...definitionWarnings(wanted.definition, current, () => maySelectSecrets(snapshot.tables, wanted))],
    checked: true,
    ...(current === null ? {} : { current: wireMirrorOf(snapshot, current) }),
  });
  return { response, created: current === null ? wanted.definition : null };
}

export function requireMirrorName({ name }: Mirror): void {
  const violation = validateMirrorName(name);
  if (violation?.kind === 'invalid') throw invalid('mirror.name', violation.problem);
}

/** An unsaved row with the requested definition. Throws {@link Refused} if the caller cannot store it. */
export function checkedMirrorOf(
  snapshot: Snapshot,
  mirror: Mirror,
  current: MirrorRow | null,
  settings: ProviderSettings,
): MirrorRow {
  const namespace = namespaceOf(mirror);
  if (current !== null) requireControl(snapshot.rights, current);
  const definition = definitionOf(mirror, current?.definition ?? null, settings);
  requireDefinition(snapshot.rights, namespace, definition);
  if (current === null) requireSharedPlace(snapshot.rights, new MirrorSelections(readMirrors(snapshot.tables, null)), definition);
  requireFollowedPlacement(snapshot.tables, namespace, { wanted: definition, current: current?.definition ?? null });
  requireFitForList(snapshot.tables, { ...unsaved, namespace, definition }, current?.definition ?? null);
  requireSecretsForWorkloads(snapshot.tables, namespace, definition);
  if (current !== null) {
    refuseUpdate(current, definition);
    snapshot.rights.require(() => demandsOfChange(snapshot, current, { kind: 'update', definition }));
  }
  return { ...unsaved, namespace, definition };
}

const noRevision = 0 as MirrorRow['createRevision'];
export const unsaved: Omit<MirrorRow, 'namespace' | 'definition'> = {
  id: 0,
  createRevision: noRevision,
  modifyRevision: noRevision,
  sinceMs: 0,
  deleting: false,
  pendingCount: 0,
  failedCount: 0,
  phases: [],
  phaseAfter: '',
};

/** Throws the refusal that the state machine would return. */
function refuseUpdate({ deleting, definition: { name: mirror, targetKey } }: MirrorRow, wanted: MirrorDefinition): void {
  if (deleting) throw new Refused({ code: 'mirror-exists', mirror, deleting });
  if (wanted.targetKey !== targetKey) throw new Refused({ code: 'target-key-fixed', mirror, targetKey });
}
