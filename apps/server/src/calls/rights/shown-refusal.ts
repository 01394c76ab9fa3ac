import type { CurrentEnvironment, Refusal } from '@env-cli/environments';
import { coversName } from '@env-cli/mirroring';

import type { Proposal } from '../../member/member.ts';
import type { ApiRefusal, ShownEnvironment } from '../errors/refusal.ts';
import type { CallerRights } from './caller-rights.ts';
import { type MirrorSelections, selectionOf } from './mirror-selections.ts';

/** Removes from a refusal of the state machine what the caller cannot read. */
export function shownRefusal(
  refusal: Refusal,
  { namespace, body }: Pick<Proposal, 'namespace' | 'body'>,
  rights: CallerRights,
  mirrors: MirrorSelections,
): ApiRefusal {
  if (!rights.isLimited && rights.identity.withheld === undefined) return refusal;
  if ('isDependent' in refusal) {
    const place = { namespace, name: refusal.environment };
    if (!refusal.isDependent || rights.allows('read', place)) return refusal;
    // The refusal does not show which of the written environments is its source.
    const grantsSource =
      body.kind === 'write' &&
      body.operations.every(({ environment }) => seesDependents(rights, { namespace, name: environment }));
    return {
      ...refusal,
      environment: grantsSource || rights.allows('list', place) ? place.name : '',
      variable: '',
      source: '',
      detail: '',
    };
  }
  if (refusal.code === 'too-large' && body.kind === 'write') {
    // The size of an environment includes its secrets.
    const isRevealed = body.operations.every(({ environment }) => rights.allows('reveal', { namespace, name: environment }));
    return isRevealed ? refusal : { ...refusal, actual: null };
  }
  if (refusal.code === 'already-exists' || refusal.code === 'condition-failed') {
    return { ...refusal, current: shownEnvironment(refusal.current, { namespace, name: refusal.environment }, rights) };
  }
  if (refusal.code !== 'target-overlap') return refusal;
  const other = mirrors.named(refusal.namespace, refusal.mirror);
  const isVisible =
    other !== null && rights.rangesOf('read', selectionOf(other)).some(({ names }) => coversName(other.definition, names));
  return isVisible ? refusal : { code: refusal.code };
}

/** Whether a caller gets the names of all dependents of a source. A call that another region has limited does not carry the right `grant`. */
export function seesDependents(rights: CallerRights, source: Parameters<CallerRights['allows']>[1]): boolean {
  return rights.identity.withheld === undefined && rights.allows('grant', source);
}

export function shownEnvironment(
  current: CurrentEnvironment,
  place: Parameters<CallerRights['allows']>[1],
  rights: CallerRights,
): ShownEnvironment {
  const { variable } = current;
  const conceals = variable !== null && variable.secret && !rights.allows('reveal', place);
  const shown = conceals ? { ...current, variable: { ...variable, hash: null, valueBytes: null } } : current;
  return rights.allows('read', place) ? shown : { ...shown, changedBy: null };
}
