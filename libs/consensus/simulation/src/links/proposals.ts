import {
  checkValue,
  type CommandBody,
  commandLevel,
  encodeCommand,
  type Operation,
  previewCommand,
  type ValueCheck,
} from '@env-cli/environments';
import { nonceBytes, type ReadTables, secretHashBytes, sessionIdBytes } from '@env-cli/keyspace';

import { plaintextOf, type Sealer } from './keys.ts';
import { stampMs } from './members.ts';
import type { Write } from './model-draft.ts';
import { matches } from './model-schema.ts';
import { namespace } from './views.ts';

export const session = new Uint8Array(sessionIdBytes).fill(1);

export interface Proposal {
  readonly body: CommandBody;
  /** The same write for the model. */
  readonly write?: Write;
  /** Its number in the session. */
  readonly sequence?: number;
}

export function bodyOfWrite({ edits, freezes, isAtomic }: Write, sealer: Sealer): CommandBody {
  const operations = edits.map((edit): Operation =>
    'updates' in edit
      ? { ...edit, createIfAbsent: true, variables: edit.updates.map((update) => sealer.inputOf(edit.environment, update)) }
      : edit,
  );
  return {
    kind: 'write',
    conditions: [],
    operations,
    ...((freezes || isAtomic) && { options: { freezes, isAtomic, checks: [] } }),
  };
}

export function encodeProposal({ body, sequence }: Proposal): Uint8Array {
  return encodeCommand({
    level: commandLevel(body),
    group: 1,
    namespace,
    principal: 'simulated',
    authorisationRevision: 0,
    requestId: { member: 1, startNonce: 0, counter: 0 },
    session: sequence === undefined ? null : { session, sequence, firstIncomplete: 1 },
    reason: new Uint8Array(0),
    body,
  });
}

/** Adds the value checks that previews on this state find. As in a member, only a failed check leads to another preview. */
export function previewed(proposal: Proposal, tables: ReadTables): Proposal {
  const { body } = proposal;
  const { missingChecks } = previewCommand(tables, encodeProposal({ body }), { stampMs, isAtCopy: false });
  const added = missingChecks.map(({ id, rule, environment, variable }) => ({
    id,
    result: checkValue(rule, plaintextOf(environment, variable), matches),
  }));
  const checked = withChecks(proposal, added);
  return added.every(({ result }) => result === 'passed') ? checked : previewed(checked, tables);
}

function withChecks(proposal: Proposal, added: readonly ValueCheck[]): Proposal {
  const { body } = proposal;
  if (body.kind === 'resolve') return { body: { ...body, checks: [...body.checks, ...added] } };
  if (body.kind !== 'write' || added.length === 0) return proposal;
  const options = body.options ?? { freezes: false, isAtomic: false, checks: [] };
  return { ...proposal, body: { ...body, options: { ...options, checks: [...options.checks, ...added] } } };
}

/** A command that changes nothing, and uses 66 rows of its entry for each of its missing environments. */
export function fillerOf(environments: number): Uint8Array {
  const seal = { keyId: 1, nonce: new Uint8Array(nonceBytes) };
  const value = { kind: 'sealed', ...seal, bytes: new Uint8Array(0), plainLengthBytes: 0 } as const;
  const one = { variable: 'A', ...seal, hash: new Uint8Array(secretHashBytes), value };
  const values = Array.from({ length: environments }, (_, at) => ({ ...one, environment: `missing/${at}` }));
  return encodeProposal({ body: { kind: 'reseal', values } });
}

/** A mirror of all environments. It adds one row to each change. */
export function mirrorOf(name: string): CommandBody {
  const target = { provider: 'file', targetKey: `file/${name}`, options: [], layout: 'blob' } as const;
  const rules = { onLeave: 'delete', onDrift: 'overwrite', deleteShareMaxPercent: 50, paused: false } as const;
  return { kind: 'create-mirror', definition: { name, prefix: '', labels: [], ...target, ...rules } };
}
