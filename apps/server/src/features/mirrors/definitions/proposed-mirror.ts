import { validateMirrorName } from '@env-cli/environments';
import {
  type MirrorDefinition,
  type MirrorRow,
  mirrorsCollide,
  readMirror,
  readMirrors,
  slashTemplateOf,
  targetsOverlap,
} from '@env-cli/mirroring';
import type { ProviderSettings } from '@env-cli/provider-registry';
import type { Mirror } from '@env-cli/wire';

import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../../calls/requests/requested-names.ts';
import { forAll, forSome } from '../../../calls/rights/demand.ts';
import { selectionOf } from '../../../calls/rights/mirror-selections.ts';
import { unsurveyedDefinitionOf } from './definition.ts';
import { canSee, requireControl, requireDefinition, requirePlace } from '../rights/mirror-rights.ts';
import { requireFollowedPlacement } from '../rights/region-policy.ts';
import { targetAdapters } from '../targets/target-adapters.ts';
import { forWholeStore, slashFolderOf } from '../targets/whole-store.ts';

/** A mirror that is to adopt a store. */
export interface ProposedMirror {
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** The existing mirror with this name. It has the same target. */
  readonly current: MirrorRow | null;
}

/** Throws {@link Refused} if the caller cannot read the store, or if a mirror with this name has another target. */
export function requestedMirrorOf(snapshot: Snapshot, mirror: Mirror | undefined, settings: ProviderSettings): ProposedMirror {
  if (mirror === undefined) throw invalid('mirror', 'must be given');
  const [namespace, { name }] = [namespaceOf(mirror), mirror];
  const violation = validateMirrorName(name);
  if (violation?.kind === 'invalid') throw invalid('mirror.name', violation.problem);
  const written = unsurveyedDefinitionOf(mirror, null, settings);
  const current = readMirror(snapshot.tables, namespace, name);
  const folder = slashFolderOf(written);
  // The first adoption with this prefix has found names that start with `/`.
  const isRepeated =
    current !== null && canSee(snapshot.rights, current) && slashTemplateOf(current.definition)?.folder === folder;
  const definition = isRepeated && folder !== null ? forWholeStore(written, folder) : written;
  const { provider, targetKey } = definition;
  if (targetAdapters.hasWorkloads(definition) || provider === 'file')
    throw invalid(
      'mirror.target',
      `is no store (${provider}): import its values, and then create a mirror, which keeps what exists`,
    );
  if (targetAdapters.kindOf(definition)?.list)
    throw invalid(
      'mirror.target',
      `does not return its secrets (${provider}): set them in the cluster, and then create a mirror with --existing-variables replace`,
    );
  requirePlace(snapshot, namespace, definition);
  if (current !== null) {
    requireControl(snapshot.rights, current);
    if (current.deleting || current.definition.targetKey !== targetKey)
      throw new Refused({ code: 'mirror-exists', mirror: name, deleting: current.deleting });
  }
  return { namespace, definition, current };
}

/** The other mirrors of the cluster. It stays usable after its snapshot has ended. */
export interface OtherMirrors {
  /** Null if none of them could claim an object of this mirror. */
  readonly overlapOf: (definition: MirrorDefinition) => Refused | null;
  /** Whether the caller sees no mirror with this name in the namespace. */
  readonly isNameFree: (name: string) => boolean;
  /** For Secrets Manager: whether the caller could also read the secrets outside of the requested prefix. */
  readonly mayReadWholeStore: boolean;
}

export function otherMirrorsOf(
  snapshot: Snapshot,
  { namespace, current, definition: requested }: Omit<ProposedMirror, 'definition'> & Partial<ProposedMirror>,
): OtherMirrors {
  const { tables, rights } = snapshot;
  const others = readMirrors(tables, null).filter(({ id }) => id !== current?.id);
  const visible = others.filter((each) => canSee(rights, each));
  return {
    overlapOf(asked) {
      const other = others.find(({ definition }) => mirrorsCollide(definition, asked));
      if (other === undefined) return null;
      const { name, targetKey } = other.definition;
      const shown = visible.includes(other) && { mirror: name, namespace: other.namespace, targetKey };
      return new Refused({ code: 'target-overlap', ...shown, asked: { mirror: asked.name, targetKey: asked.targetKey } });
    },
    isNameFree: (name) => !visible.some((each) => each.namespace === namespace && each.definition.name === name),
    mayReadWholeStore:
      requested?.provider === 'aws-secrets-manager' && mayRead(snapshot, namespace, forWholeStore(requested, '/')),
  };
}

/** As {@link requirePlace}, but records no denial, because the caller has not asked for this place. */
function mayRead({ tables, rights }: Snapshot, namespace: string, { targetKey }: MirrorDefinition): boolean {
  const overlapping = readMirrors(tables, null).filter(({ definition }) => targetsOverlap(definition.targetKey, targetKey));
  return rights.allowsAll(() => [
    { ...forSome('mirror', namespace, ''), target: targetKey },
    ...overlapping.map(selectionOf).map((each) => forAll('reveal', each.namespace, each.name)),
  ]);
}

export function requireNoOverlap({ overlapOf }: OtherMirrors, definition: MirrorDefinition): void {
  const refusal = overlapOf(definition);
  if (refusal !== null) throw refusal;
}

/** Throws {@link Refused} if the caller could not store the definition. */
export function requireProposal({ tables, rights }: Snapshot, { namespace, definition, current }: ProposedMirror): void {
  requireDefinition(rights, namespace, definition);
  requireFollowedPlacement(tables, namespace, { wanted: definition, current: current?.definition ?? null });
}

/** Converts a complete definition, with all checks above. */
export function proposedMirrorOf(snapshot: Snapshot, mirror: Mirror | undefined, settings: ProviderSettings): ProposedMirror {
  const proposed = requestedMirrorOf(snapshot, mirror, settings);
  requireNoOverlap(otherMirrorsOf(snapshot, proposed), proposed.definition);
  requireProposal(snapshot, proposed);
  return proposed;
}
