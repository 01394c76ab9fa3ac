import { type AccessEdit, isPersonEdit, originsLevel, peopleLevel } from '@env-cli/access';
import {
  adoptionLevel,
  bindingLevel,
  choicesLevel,
  exactScopeLevel,
  leadingSlashLevel,
  type MirrorDefinition,
  type MirrorOption,
  slashTemplateOf,
} from '@env-cli/mirroring';
import { containsFailover } from '@env-cli/regions';

import type { AlarmKind } from '../integrity/integrity-row.ts';
import { hasLevel6Lists, type Protection } from '../protections/protection.ts';
import type { CommandBody, WriteBody } from './command.ts';
import type { Condition, VariableInput } from './operation.ts';

type Kind = CommandBody['kind'];

/**
 * The kinds of commands that each feature level added. Kinds that are not listed belong to level 1, the level of the build of
 * commit fff30fe.
 *
 * Add a new kind to the newest level, or to a new level if a published build already supports the newest one. Members propose it
 * only when the cluster has that level (docs/decisions/0030-feature-levels.md).
 */
const kindsOfLevel = {
  2: ['replace-member', 'hold-level'],
  3: ['extend-keyring', 'change-access', 'hold-master-key', 'anchor-audit', 'record-token-uses'],
  4: ['change-regions', 'take-changes', 'dismiss-conflicts', 'merge-shared', 'resolve', 'set-policy', 'take-policies'],
  5: [
    'change-custody',
    'set-protections',
    'submit-request',
    'approve-request',
    'close-request',
    'run-request',
    'revert',
    'redact',
  ],
  6: [],
  7: [],
  8: [],
  9: [],
} as const satisfies Readonly<Record<number, readonly Kind[]>>;

const levelOfKind: ReadonlyMap<Kind, number> = new Map(
  Object.entries(kindsOfLevel).flatMap(([level, kinds]) => kinds.map((kind) => [kind, Number(level)] as const)),
);

/** The feature levels that this version understands. */
export type FeatureLevel = 1 | keyof typeof kindsOfLevel;

/** The highest feature level that this version understands. */
export const featureLevelMax = Math.max(...Object.keys(kindsOfLevel).map(Number));

/** From this level on, apply decides whether a variable is secret and which type it has if the write does not declare it. */
export const undeclaredLevel = 3;

/** From this level on, key services and recovery keys can hold the master key. */
export const keyHoldersLevel = 3;

/** From this level on, apply limits the number of sessions for each principal. */
export const sessionShareLevel = 3;

/** From this level on, the client that defines a mirror becomes its owner. */
export const mirrorOwnerLevel = 3;

/** From this level on, sessions store a fingerprint of each write, and refuse a different write with the same sequence. */
export const fingerprintLevel = 3;

/** From this level on, the state file of a member can contain a write buffer. */
export const writeBufferLevel = 3;

/** From this level on, a write can change the properties of a variable without its value. */
export const keptValueLevel = 4;

/** From this level on, a cluster can be a region of a federation. */
export const regionsLevel = 4;

/** From this level on, environments can have links and policies, and values can expire. */
export const linksLevel = 4;

/** The feature level from which a data key can have another cipher than AES. */
export const ciphersLevel = 4;

/** From this level on, snapshots and backups can be compressed. */
export const compressedCopyLevel = 4;

/** From this level on, commands have the corrected results of version 0.5.0, which CHANGELOG.md lists. */
export const correctionsLevel = 5;

/** From this level on, a cluster can have protections, change requests and temporary values. */
export const requestsLevel = 5;

/** From this level on, the state stores the credentials of requests, outdated requests, and void and further approvals. */
export const trackedRequestsLevel = 6;

/** From this level on, values that return get the newest data key, a kept value keeps its revert, and a refused revert stores its obstacle. */
export const returnsLevel = 6;

/** From this level on, a change of a mirror that affects a protected environment raises an alarm. */
export const protectedMirrorLevel = 6;

/** From this level on, a protection can list persons for emergencies and pipelines, and the home records its changes. */
export const protectionListsLevel = 6;

/** From this level on, members mark values that may be secrets, a restore keeps marks, and a value stays encrypted if its mark is removed. */
export const guessesLevel = 9;

/** From this level on, a leader raises alarms about its place for backups. */
const backupAlarmsLevel = 9;

/** Members below feature level 3 cannot decode commands with these alarms. */
const alarmsOfLevel3: ReadonlySet<AlarmKind> = new Set(['emergency-access', 'audit-deleted-early']);

/** The feature level that a member needs to apply a command. */
export function commandLevel(body: CommandBody): number {
  if (body.kind === 'write') return levelOfWrite(body);
  if (body.kind === 'create-mirror' || body.kind === 'update-mirror') return levelOfMirror(body.definition);
  if ((body.kind === 'reseal' && body.row !== undefined) || (body.kind === 'mark-resealed' && body.round)) return returnsLevel;
  if (body.kind === 'submit-request' && levelOfWrite(body.write) === guessesLevel) return guessesLevel;
  if (body.kind === 'submit-request' && body.write.options?.isPermanent) return returnsLevel;
  if ('credential' in body || (body.kind === 'run-request' && body.isEnded)) return trackedRequestsLevel;
  if (body.kind === 'change-custody' && body.change.kind === 'bind') return bindingLevel;
  if (body.kind === 'delete-mirror' && body.release) return adoptionLevel;
  if (body.kind === 'change-regions' && (body.event.kind.endsWith('-reservation') || containsFailover(body.event)))
    return correctionsLevel;
  if (
    body.kind === 'change-access' &&
    ('via' in body || body.edits.some(({ kind }) => kind === 'shorten-token' || kind === 'narrow-grant'))
  )
    return originsLevel;
  if (body.kind === 'change-access' && body.edits.some(isPersonEdit)) return peopleLevel;
  if ('alarm' in body && body.alarm === 'protected-person-invited') return peopleLevel;
  if (body.kind === 'change-access' && body.edits.some(isEditOfLevel4)) return 4;
  if ((body.kind === 'raise-alarm' || body.kind === 'clear-alarm') && alarmsOfLevel3.has(body.alarm)) return 3;
  if ('alarm' in body && body.alarm === 'protected-mirror-changed') return protectedMirrorLevel;
  if ('alarm' in body && (body.alarm === 'backup-newer' || body.alarm === 'backups-lost')) return backupAlarmsLevel;
  if ('alarm' in body && body.alarm === 'frozen') return linksLevel;
  if ('alarm' in body && (body.alarm === 'emergency-write' || body.alarm === 'protection-changed')) return requestsLevel;
  if (body.kind === 'take-policies' && body.policies.some(({ kind }) => kind === 'protection'))
    return levelOfProtections(body.policies.filter((policy) => policy.kind === 'protection'));
  if (body.kind === 'set-protections') return levelOfProtections(body.put);
  if (body.kind === 'take-changes' && body.changes.some(({ links }) => links?.frozen)) return correctionsLevel;
  return levelOfKind.get(body.kind) ?? 1;
}

/** A member below level 6 refuses self-approval with exempt principals. */
export function levelOfProtections(protections: readonly Protection[]): number {
  if (protections.some(hasLevel6Lists)) return protectionListsLevel;
  return protections.some(({ isSelfApproved, exempt }) => isSelfApproved && exempt.length > 0) ? 6 : requestsLevel;
}

/** A member at a lower level cannot decode the role `developer`, and would omit the client secret of an issuer from logins. */
function isEditOfLevel4(edit: AccessEdit): boolean {
  if (edit.kind === 'give' || edit.kind === 'revoke') return edit.grant.role === 'developer';
  // Inside of a JSON string, these quotes would be escaped.
  return edit.kind === 'set-issuer' && edit.issuer.settings.includes('"publicClientSecret":');
}

/** From this level on, a mirror to workloads can block secrets. An earlier leader would refuse the option, and deliver nothing. */
const blockedSecretsLevel = 9;

/** The feature level from which a mirror can have the option `tags`. */
const tagsLevel = 7;

/** A member at a lower level cannot list a mirror with an unknown file format or location, and would ignore the locations of replicas. */
function levelOfMirror({ provider, options, regions, adoption, scanIntervalMs, variables, isExact }: MirrorDefinition): number {
  if (isExact) return exactScopeLevel;
  if (options.some(({ key, value }) => key === 'plain_values' && value === 'off')) return blockedSecretsLevel;
  if (options.some(({ key, value }) => key === 'name_template' && value.includes('{variable:upper}'))) return 8;
  if (slashTemplateOf({ provider, options })?.rest === '{variable}') return leadingSlashLevel;
  if (options.some(({ key }) => key === 'tags')) return tagsLevel;
  if (scanIntervalMs !== undefined || variables !== undefined) return choicesLevel;
  if (adoption !== undefined || options.some(isOfLevel6)) return adoptionLevel;
  if (regions !== undefined) return regionsLevel;
  const isMultiRegion = ({ key, value }: MirrorOption): boolean =>
    provider === 'gcp-secret-manager' && key === 'location' && /^[a-z]{2}$/.test(value);
  if (options.some((option) => option.key === 'replica_locations' || isMultiRegion(option))) return 4;
  return options.some(({ key, value }) => key === 'format' && value === 'env-file') ? 3 : 1;
}

function isOfLevel6({ key, value }: MirrorOption): boolean {
  return (
    ['validity_ms', 'downgrade', 'upkeep_ms'].includes(key) || (key === 'name_template' && value.includes('{variable:colon}'))
  );
}

function levelOfWrite({ conditions, operations, options }: WriteBody): number {
  let level = conditions.some(comparesText) ? undeclaredLevel : 1;
  if (options?.isPermanent) level = returnsLevel;
  else if (options !== undefined)
    level = options.cause === undefined && options.temporaryMs === undefined ? linksLevel : requestsLevel;
  for (const operation of operations) {
    if (operation.kind === 'set-parents' || operation.kind === 'link-grants' || 'isDefinition' in operation)
      level = Math.max(level, linksLevel);
    if (!('variables' in operation) || operation.kind === 'unset') continue;
    for (const input of operation.variables) level = Math.max(level, levelOfInput(input));
  }
  return level;
}

/** The feature level that a member needs to apply a variable of a write. */
export function levelOfInput({ secret, hash, facts, references, expireMs, guess }: VariableInput): number {
  if (guess !== undefined || (facts?.isKept && secret === false && hash !== null)) return guessesLevel;
  if (references !== undefined || expireMs !== undefined) return linksLevel;
  if (facts === null) return 1;
  return facts.isKept ? keptValueLevel : undeclaredLevel;
}

function comparesText({ kind }: Condition): boolean {
  return kind === 'variable-has-text';
}
