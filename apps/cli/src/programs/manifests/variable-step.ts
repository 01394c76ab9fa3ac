import {
  type Environment,
  generateSecret,
  type SecretCandidates,
  type SecretComparison,
  type Updates,
  type Variable,
} from '@env-cli/client';
import { isPublicName } from '@env-cli/editing';

import { type DeclaredVariable, type EnvironmentManifest, refusedAt } from '../../manifest-format/manifest.ts';
import type { Difference } from './plan.ts';

/** The variables of the definition, without inherited ones. */
export function ownVariables(environment: Environment | null | undefined): readonly Variable[] {
  return environment?.variables.filter(({ origin }) => origin === undefined) ?? [];
}

/** The values that only a member can compare or check. */
export function candidatesOf({ variables }: EnvironmentManifest, current: Environment | null): SecretCandidates {
  const secrets = new Set(
    ownVariables(current)
      .filter(({ secret, template }) => secret && !template)
      .map(({ name }) => name),
  );
  return Object.fromEntries(
    (variables ?? []).flatMap(({ name, update }) =>
      update !== null && ('sealed' in update || ('value' in update && secrets.has(name))) ? [[name, update]] : [],
    ),
  );
}

/** The update that gives a variable its declared definition. Null if there is no difference. */
export function variableStepOf(
  { name: key, source, update, expireMs }: DeclaredVariable,
  stored?: Variable,
  comparison?: SecretComparison,
  isTemporary = false,
): { readonly change: Difference; readonly update: Updates[string] } | null {
  if (update === null) return null;
  if (comparison?.match === 'invalid') {
    throw refusedAt(source, `the sealed value of ${key} does not open: ${comparison.problem}. Seal it again with 'env-cli seal'`);
  }
  if ('generate' in update && !update.secret && stored === undefined && isPublicName(key))
    throw refusedAt(
      source,
      `${key} has a generated secret, but build tools put it into the code that browsers get. Use another name, or add 'secret: true'`,
    );
  const expiry = expireMs === undefined ? {} : { expireTime: expireMs === 0 ? null : new Date(expireMs) };
  const change = changeOf(update, stored, comparison);
  if (change !== null)
    return {
      change: { key, ...change },
      update: { ...('generate' in update ? generateSecret(update.generate) : update), ...expiry },
    };
  if (isTemporary && expireMs === undefined && !('generate' in update))
    return { change: { key, action: 'update', note: 'no longer temporary' }, update: { keepValue: true, expireTime: null } };
  if (expireMs === undefined || expireMs === (stored?.expireTime?.getTime() ?? 0)) return null;
  return { change: { key, action: 'update', note: 'expiry' }, update: { keepValue: true, ...expiry } };
}

function changeOf(
  update: NonNullable<DeclaredVariable['update']>,
  stored?: Variable,
  comparison?: SecretComparison,
): Omit<Difference, 'key'> | null {
  const isTemplate = 'template' in update;
  const wasSecret = (isTemplate ? stored?.template?.secret : undefined) ?? stored?.secret ?? false;
  const secret = 'sealed' in update || 'generate' in update || (update.secret ?? wasSecret);
  const note = ['generate' in update && 'generated', secret && 'secret', isTemplate && 'template'].filter(Boolean).join(' ');
  if (stored === undefined) return { action: 'create', note };
  const unmarked = wasSecret && !secret ? ', no longer a secret' : '';
  if (stored.origin !== undefined)
    return { action: 'create', note: `${note && `${note}, `}overrides ${stored.origin}${unmarked}` };
  if ('generate' in update) return null;
  if (isTemplate !== (stored.template !== undefined))
    return { action: 'update', note: `${isTemplate ? note : 'no longer a template'}${unmarked}` };
  if (wasSecret !== secret) return { action: 'update', note: secret ? 'marked as secret' : 'no longer a secret' };
  if (comparison?.match === 'hidden' || stored.template?.text === null)
    return { action: 'unknown', note: 'a comparison needs the right reveal' };
  if (isTemplate) return update.template === stored.template?.text ? null : { action: 'update', note };
  const isEqual = secret ? comparison?.match === 'equal' : 'value' in update && update.value === stored.value;
  return isEqual ? null : { action: 'update', note };
}
