import { validateMirrorName } from '@env-cli/environments';
import { type MirrorDefinition, type MirrorRow, readMirror, readMirrors, targetsOverlap } from '@env-cli/mirroring';
import type { ProviderSettings } from '@env-cli/provider-registry';
import type { Mirror } from '@env-cli/wire';

import { invalid, Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { namePrefix, namespaceOf } from '../../calls/requests/requested-names.ts';
import { unsurveyedDefinitionOf } from './definition.ts';
import { requireControl, requireDefinition, requirePlace } from './mirror-rights.ts';
import { requireFollowedPlacement } from './region-policy.ts';
import { targetAdapters } from './target-adapters.ts';

/** A mirror that is to adopt a store. */
export interface ProposedMirror {
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** The existing mirror with this name. It has the same target. */
  readonly current: MirrorRow | null;
}

/** Throws {@link Refused} if the caller cannot read the store, or if no mirror with this name could write to it. */
export function requestedMirrorOf(snapshot: Snapshot, mirror: Mirror | undefined, settings: ProviderSettings): ProposedMirror {
  if (mirror === undefined) throw invalid('mirror', 'must be given');
  const [namespace, { name }] = [namespaceOf(mirror), mirror];
  const violation = validateMirrorName(name);
  if (violation?.kind === 'invalid') throw invalid('mirror.name', violation.problem);
  namePrefix(mirror.prefix, 'mirror.prefix');
  const definition = unsurveyedDefinitionOf(mirror, null, settings);
  const { provider, targetKey } = definition;
  if (targetAdapters.hasWorkloads(definition) || provider === 'file')
    throw invalid(
      'mirror.target',
      `is no store (${provider}): import its values, and then create a mirror, which keeps what exists`,
    );
  requirePlace(snapshot, namespace, definition);
  const current = readMirror(snapshot.tables, namespace, name);
  if (current !== null) {
    requireControl(snapshot.rights, current);
    if (current.deleting || current.definition.targetKey !== targetKey)
      throw new Refused({ code: 'mirror-exists', mirror: name, deleting: current.deleting });
  }
  const other = readMirrors(snapshot.tables, null).find(
    (each) => each.id !== current?.id && targetsOverlap(each.definition.targetKey, targetKey),
  );
  if (other === undefined) return { namespace, definition, current };
  const existing = { mirror: other.definition.name, namespace: other.namespace, targetKey: other.definition.targetKey };
  throw new Refused({ code: 'target-overlap', ...existing, asked: { mirror: name, targetKey } });
}

/** Throws {@link Refused} if the caller could not store the definition. */
export function requireProposal({ tables, rights }: Snapshot, { namespace, definition, current }: ProposedMirror): void {
  requireDefinition(rights, namespace, definition);
  requireFollowedPlacement(tables, namespace, { wanted: definition, current: current?.definition ?? null });
}

/** Converts a complete definition, with the checks of both functions above. */
export function proposedMirrorOf(snapshot: Snapshot, mirror: Mirror | undefined, settings: ProviderSettings): ProposedMirror {
  const proposed = requestedMirrorOf(snapshot, mirror, settings);
  requireProposal(snapshot, proposed);
  return proposed;
}
