import { encodeUtf8 } from '@env-cli/support';
import type { MirrorDefinition } from '@env-cli/mirroring';

import { encodeCommand } from '../commands/command-codec.ts';
import type { Command, CommandBody } from '../commands/command.ts';
import { anyLevel, commandLevel, featureLevelMin } from '../commands/feature-levels.ts';
import { defaultLimits, type Limits } from '../limits/cluster-limits.ts';
import type { Condition, Operation, VariableInput } from '../commands/operation.ts';

const none = new Uint8Array(0);

/** A command of the principal alice, without a session. Like those of old logs, it also applies to a state below the floor. */
export function commandOf(body: CommandBody, parts: Partial<Command> = {}): Command {
  return {
    level: commandLevel(body) > featureLevelMin ? commandLevel(body) : anyLevel,
    group: 1,
    namespace: 'default',
    principal: 'alice',
    authorisationRevision: 0,
    requestId: { member: 1, startNonce: 2, counter: 3 },
    session: null,
    reason: none,
    body,
    ...parts,
  };
}

export function bytesOf(body: CommandBody, parts: Partial<Command> = {}): Uint8Array {
  return encodeCommand(commandOf(body, parts));
}

export function writeOf(operations: readonly Operation[], conditions: readonly Condition[] = []): CommandBody {
  return { kind: 'write', conditions, operations };
}

/** A plain variable without other properties. */
export function input(name: string, value: string, parts: Partial<VariableInput> = {}): VariableInput {
  return {
    name,
    value: { kind: 'plain', bytes: encodeUtf8(value) },
    secret: null,
    hash: null,
    type: null,
    comment: null,
    facts: null,
    ...parts,
  };
}

/** A secret variable. Its hash consists of the bytes of the value, padded to 16. */
export function secretInput(name: string, value: string, parts: Partial<VariableInput> = {}): VariableInput {
  return input(name, value, { secret: true, hash: hashOf(value), ...parts });
}

export function hashOf(value: string): Uint8Array {
  const bytes = encodeUtf8(value.padEnd(16, '*'));
  return bytes.subarray(0, 16);
}

export function setOf(environment: string, ...variables: VariableInput[]): Operation {
  return { kind: 'set', environment, createIfAbsent: true, variables };
}

/** The hash key of {@link bootstrapOf}. */
export const bootstrapHashKey = new Uint8Array(32).fill(3);

export function bootstrapOf(limits: Partial<Limits> = {}): CommandBody {
  return {
    kind: 'bootstrap',
    clusterId: new Uint8Array(16).fill(1),
    members: [{ memberId: 1, diskId: new Uint8Array(16).fill(2), address: 'a:7381' }],
    hashKey: bootstrapHashKey,
    featureLevel: 1,
    limits: { ...defaultLimits, ...limits },
  };
}

export function mirrorOf(name: string, parts: Partial<MirrorDefinition> = {}): MirrorDefinition {
  return {
    name,
    prefix: '',
    labels: [],
    provider: 'file',
    targetKey: `file/srv/${name}`,
    options: [],
    layout: 'blob',
    onLeave: 'delete',
    onDrift: 'overwrite',
    deleteShareMaxPercent: 50,
    paused: false,
    ...parts,
  };
}
