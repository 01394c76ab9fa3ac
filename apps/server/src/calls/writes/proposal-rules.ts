import { encodeCommand, type Limits, refusalOfCommand, type VariableInput, type WriteBody } from '@env-cli/environments';
import { sessionIdBytes } from '@env-cli/keyspace';

import type { Proposal } from '../../member/member.ts';
import { Refused } from '../errors/refusal.ts';

/** Rejects a command before the proposal if apply would refuse it in any state. */
export function checkProposal(proposal: Proposal, limits: Limits): void {
  const refusal = refusalOfCommand(proposal, bytesOf(proposal, limits), limits);
  if (refusal !== null) throw new Refused(refusal);
}

/** Maximum length of each part of a command, without its names and values. */
const partBytesMax = 64;

/**
 * The length of the encoded command. For a small write, an upper bound is enough: encoding it only to measure it would cost more
 * than the rest of the call.
 */
function bytesOf(proposal: Proposal, limits: Limits): number {
  const { body } = proposal;
  if (body.kind === 'write') {
    const bytesMax = bytesMaxOf(body);
    if (bytesMax <= limits.writeBytesMax) return bytesMax;
  }
  return encodedBytesOf(proposal);
}

export function encodedBytesOf(proposal: Proposal): number {
  // A wrong id cannot be encoded. The rules for the command refuse it next.
  const session = proposal.session?.session.length === sessionIdBytes ? proposal.session : null;
  return encodeCommand({ ...proposal, session, requestId: { member: 0, startNonce: 0, counter: 0 } }).length;
}

/** Counts names and labels in characters. Names with non-ASCII characters are invalid anyway. */
function bytesMaxOf({ conditions, operations }: WriteBody): number {
  let bytes = 8 * 1_024;
  for (const condition of conditions) {
    bytes += partBytesMax + condition.environment.length;
    if ('variable' in condition) bytes += condition.variable.length;
    if ('value' in condition) bytes += condition.value?.length ?? 0;
  }
  for (const operation of operations) {
    // Such writes are rare, so they are encoded to measure them.
    if (operation.kind === 'set-parents' || operation.kind === 'link-grants') return Infinity;
    bytes += partBytesMax + operation.environment.length;
    if ('description' in operation) bytes += operation.description.length;
    if ('labels' in operation) for (const { key, value } of operation.labels) bytes += partBytesMax + key.length + value.length;
    if (operation.kind === 'label') {
      for (const { key, value } of operation.set) bytes += partBytesMax + key.length + value.length;
      for (const key of operation.remove) bytes += partBytesMax + key.length;
    }
    if (operation.kind === 'unset') for (const name of operation.variables) bytes += partBytesMax + name.length;
    else if ('variables' in operation) for (const input of operation.variables) bytes += bytesOfInput(input);
  }
  return bytes;
}

function bytesOfInput({ name, value, comment, references }: VariableInput): number {
  if (references !== undefined) return Infinity;
  return 2 * partBytesMax + name.length + (value?.bytes.length ?? 0) + (comment?.length ?? 0);
}
