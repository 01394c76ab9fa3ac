import { originsLevel } from '@env-cli/access';
import { bindingLevel, exactScopeLevel, type MirrorDefinition } from '@env-cli/mirroring';

import type { CommandBody, WriteBody } from './command.ts';
import type { VariableInput } from './operation.ts';

/** The floor. A member serves only states from this level on, and works only with members and regions that support it. */
export const featureLevelMin = 8;

/** The highest feature level that this version understands (docs/decisions/0030-feature-levels.md). */
export const featureLevelMax = 9;

/** From this level on, apply decides whether a variable is secret and which type it has if the write does not declare it. */
export const undeclaredLevel = 3;

/** From this level on, apply limits the number of sessions for each principal. */
export const sessionShareLevel = 3;

/** From this level on, the client that defines a mirror becomes its owner. */
export const mirrorOwnerLevel = 3;

/** From this level on, sessions store a fingerprint of each write, and refuse a different write with the same sequence. */
export const fingerprintLevel = 3;

/** From this level on, a cluster can be a region of a federation. */
export const regionsLevel = 4;

/** From this level on, environments can have links and policies, and values can expire. */
export const linksLevel = 4;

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

/** From this level on, a mirror to workloads can block secrets. An earlier leader would refuse the option, and deliver nothing. */
const blockedSecretsLevel = 9;

/** The feature level from which a mirror can have the option `tags`. */
const tagsLevel = 7;

/** The level of the commands that lead a state to the floor, which every state accepts. */
export const anyLevel = 1;

/**
 * The feature level with which a member proposes a command. A cluster below it refuses the command.
 *
 * Stored logs also contain commands with levels below the floor. They are valid, and must be applied.
 */
export function commandLevel(body: CommandBody): number {
  if (body.kind === 'write') return levelOfWrite(body);
  if (body.kind === 'bootstrap' || body.kind === 'restore' || body.kind === 'raise-level') return anyLevel;
  if (body.kind === 'submit-request') return levelOfWrite(body.write);
  if (body.kind === 'create-mirror' || body.kind === 'update-mirror') return levelOfMirror(body.definition);
  if (body.kind === 'change-custody' && body.change.kind === 'bind') return bindingLevel;
  if (
    body.kind === 'change-access' &&
    ('via' in body || body.edits.some(({ kind }) => kind === 'shorten-token' || kind === 'narrow-grant'))
  )
    return originsLevel;
  if ('alarm' in body && (body.alarm === 'backup-newer' || body.alarm === 'backups-lost')) return backupAlarmsLevel;
  return featureLevelMin;
}

function levelOfMirror({ options, isExact }: MirrorDefinition): number {
  if (isExact) return exactScopeLevel;
  return options.some(({ key, value }) => key === 'plain_values' && value === 'off') ? blockedSecretsLevel : featureLevelMin;
}

function levelOfWrite({ operations }: WriteBody): number {
  for (const operation of operations)
    if ('variables' in operation && operation.kind !== 'unset' && operation.variables.some(needsGuesses)) return guessesLevel;
  return featureLevelMin;
}

function needsGuesses({ secret, hash, facts, guess }: VariableInput): boolean {
  return guess !== undefined || (facts?.isKept === true && secret === false && hash !== null);
}
