import { getEnvironment } from '@env-cli/environments';
import type { ChangeReader, VariableChange } from '@env-cli/keyspace';
import { type MirrorDefinition, selectsVariable } from '@env-cli/mirroring';
import { blockedSecretReason } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import { workloadSecretsOf } from '../../mirrors/targets/plain-values.ts';
import { targetAdapters } from '../../mirrors/targets/target-adapters.ts';
import { refusesSecrets } from '../../mirrors/definitions/variable-choice.ts';
import type { NameUsers } from './name-users.ts';
import type { PreviewSight, TriedWrite } from './preview-sight.ts';
import { listed, type Warning } from './warning.ts';

/** Stands for a value that the caller may not know, so that only the name is checked. */
const acceptedValue = encodeUtf8('accepted-value');

/** `isReview`: the caller need not be the author, who knows the new values. */
export interface Viewer {
  readonly snapshot: Snapshot;
  readonly sight: PreviewSight | null;
  readonly isReview: boolean;
}

/** About the changed variables of an environment that a mirror will not write. */
export function warningsOfRefusals(change: ChangeReader, write: TriedWrite, users: NameUsers, viewer: Viewer): Warning[] {
  if (change.kind === 'deleted') return [];
  const { name: environment } = change;
  return users.mirrorsOf(environment, change.labelsAfter()).flatMap(({ definition }) => {
    const refusalOf = listRefusalsOf(definition, environment, write, viewer) ?? secretRefusalsOf(definition);
    if (refusalOf === null) return [];
    const byReason = new Map<string, string[]>();
    for (const variable of change.variableChanges()) {
      const { name, after } = variable;
      if (after === null || !selectsVariable(definition, after) || isHidden(name, environment, viewer)) continue;
      const refusal = refusalOf(variable);
      if (refusal === null) continue;
      const reason = becomesSecret(variable) ? `${refusal}. The plain value stays exposed at the target` : refusal;
      byReason.set(reason, [...(byReason.get(reason) ?? []), name]);
    }
    return [...byReason].map(([reason, variables]): Warning => {
      const message = `The mirror ${definition.name} will not deliver ${listed(variables)} of ${environment}: ${reason}.`;
      return { code: 'MIRROR_REFUSES_VARIABLE', environment, variables, message };
    });
  });
}

/** Why a mirror will not write a variable that exists after the change. Null if it will. */
type RefusalOf = (variable: VariableChange) => string | null;

/** Null for other targets than CI and hosting platforms. */
function listRefusalsOf(definition: MirrorDefinition, environment: string, write: TriedWrite, viewer: Viewer): RefusalOf | null {
  const render = targetAdapters.renderOf(definition);
  if (render === null) return null;
  const keyOf = (name: string): string => render(environment, [{ name, value: acceptedValue, secret: true }])[0]!.key;
  let sharers: ReadonlyMap<string, readonly string[]> | undefined;
  return (variable) => {
    const { name, before, after } = variable;
    const same = before
      ? []
      : ((sharers ??= Map.groupBy(namesOf(definition, write, environment, viewer), keyOf)).get(keyOf(name)) ?? []);
    if (same.length > 1) return `${same.join(' and ')} have the same name at the target: rename all but one`;
    const value = knownValueOf(variable, environment, write, viewer);
    const { content } = render(environment, [{ name, secret: after!.secret, value }])[0]!;
    return content.kind === 'refused' && (content.skipped !== true || becomesSecret(variable))
      ? content.refusals[0]!.reason
      : null;
  };
}

/** Null for a target that accepts secrets. */
function secretRefusalsOf(definition: MirrorDefinition): RefusalOf | null {
  if (workloadSecretsOf(definition) === 'blocked') return ({ after }) => (after!.secret ? blockedSecretReason : null);
  return refusesSecrets(definition) ? (variable) => (becomesSecret(variable) ? 'its target accepts no secrets' : null) : null;
}

function becomesSecret({ before, after }: VariableChange): boolean {
  return before?.secret === false && after!.secret;
}

function isHidden(name: string, environment: string, { sight }: Viewer): boolean {
  return sight?.hidingsOf(environment)?.get(name) === 'variable';
}

function* namesOf(
  mirror: MirrorDefinition,
  { tables, namespace }: TriedWrite,
  environment: string,
  viewer: Viewer,
): Iterable<string> {
  const found = getEnvironment(tables, { namespace, name: environment, revision: null });
  for (const cursor = found.kind === 'found' ? found.environment.variables() : null; cursor?.next();)
    if (selectsVariable(mirror, cursor) && !isHidden(cursor.name, environment, viewer)) yield cursor.name;
}

/** A warning shows something about a value, such as a space in it. It needs the right `reveal`, unless the caller has sent that value, or could read it. */
function knownValueOf(variable: VariableChange, environment: string, write: TriedWrite, viewer: Viewer): Uint8Array {
  const { name, before, after } = variable;
  const { namespace, body } = write;
  const { snapshot, sight, isReview } = viewer;
  const own = body.operations.filter((each) => each.environment === (after!.origin || environment));
  const inputs = own.flatMap((each) => ('variables' in each && each.kind !== 'unset' ? each.variables : []));
  const input = inputs.findLast((each) => each.name === name);
  const isSent =
    input?.value != null && !input.facts?.isKept && !after!.isTemplate && !own.some(({ kind }) => kind === 'restore');
  const isKnown = !after!.secret || (isSent && !isReview) || snapshot.rights.allows('reveal', { namespace, name: environment });
  const wasRead = becomesSecret(variable) && !isSent && snapshot.rights.allows('read', { namespace, name: environment });
  if (!(isKnown || wasRead) || sight?.hidingsOf(environment)?.has(name)) return acceptedValue;
  return plaintextOf(snapshot.secrets, { namespace, environment }, isKnown ? after! : before!);
}
