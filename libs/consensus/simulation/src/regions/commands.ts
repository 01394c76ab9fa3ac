import {
  type CommandBody,
  commandLevel,
  defaultLimits,
  encodeCommand,
  type Operation,
  RestoredState,
  type VariableInput,
} from '@env-cli/environments';
import { MemoryTables, tableNames } from '@env-cli/keyspace';
import type { FederationEvent } from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

export const namespace = 'default';

/** The prefix of the shared placement of a run. Its writes have their own record. */
export const sharedPrefix = 'team/';

const members = [{ memberId: 1, diskId: new Uint8Array(16).fill(1), address: 'member:7381' }];

export function commandBytes(body: CommandBody, principal: string, reason = ''): Uint8Array {
  const requestId = { member: 1, startNonce: 1, counter: 1 };
  const head = { level: commandLevel(body), group: 1, namespace, principal, authorisationRevision: 0, requestId };
  return encodeCommand({ ...head, session: null, reason: encodeUtf8(reason), body });
}

export function clusterIdOf(region: string): Uint8Array {
  return encodeUtf8(region.padEnd(16));
}

export function bootstrapOf(region: string, featureLevel: number): CommandBody {
  const hashKey = new Uint8Array(32);
  return {
    kind: 'bootstrap',
    clusterId: clusterIdOf(region),
    members,
    hashKey,
    featureLevel,
    limits: defaultLimits,
  };
}

export function restoreOf(region: string, epoch: number): CommandBody {
  return { kind: 'restore', clusterId: clusterIdOf(region), epoch, members, backupDigest: new Uint8Array(32) };
}

/** The tables of a restored member before the command `restore`. */
export function restoredTables(backup: MemoryTables): MemoryTables {
  const tables = new MemoryTables();
  const state = new RestoredState();
  for (const table of tableNames) {
    for (const { key, value } of backup.range(table, { limit: backup.size(table) })) {
      const after = state.row(table, key, value);
      if (after !== null) tables.put(table, key, after);
    }
  }
  for (const { key, value } of state.end().meta) tables.put('meta', key, value);
  return tables;
}

export function setOf(environment: string, name: string, text: string, parts: Partial<VariableInput> = {}): Operation {
  const value = { kind: 'plain', bytes: encodeUtf8(text) } as const;
  const variable = { name, value, secret: false, hash: null, type: null, comment: null, facts: null, ...parts };
  return { kind: 'set', environment, createIfAbsent: true, variables: [variable] };
}

/** Mirrors that select no environment. A receiver counts a row for each, so it takes at most 12 changes in one command. */
export const idleMirrors: readonly CommandBody[] = Array.from({ length: 64 }, (_, at) => ({
  kind: 'create-mirror',
  definition: {
    name: `idle-${at}`,
    prefix: '',
    labels: [{ kind: 'has', key: 'mirrored' }],
    provider: 'file',
    targetKey: `file/idle-${at}`,
    options: [],
    layout: 'blob',
    onLeave: 'delete',
    onDrift: 'overwrite',
    deleteShareMaxPercent: 50,
    paused: false,
  },
}));

/** The events of a command, with each step as its own. */
export function eventsOf(body: CommandBody): readonly FederationEvent[] {
  if (body.kind !== 'change-regions') return [];
  return body.event.kind === 'steps' ? body.event.steps : [body.event];
}
