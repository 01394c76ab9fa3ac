import type { MessageInitShape } from '@bufbuild/protobuf';
import { linkLists, type SchemaPolicy, readLinkList, type VariableRule } from '@env-cli/environments';
import {
  type Environment,
  Environments,
  type OperationSchema,
  type VariableUpdateSchema,
  View,
  type WriteRequestSchema,
  type WriteResponse,
} from '@env-cli/wire';

import { Refused } from '../calls/errors/refusal.ts';
import { rpcStatusOf } from '../calls/errors/status.ts';
import { internalProposal } from '../calls/requests/internal-proposal.ts';
import { DueWorker } from '../features/environments/due-worker.ts';
import { GuardedApi } from './guarded-api.ts';

export type Operation = MessageInitShape<typeof OperationSchema>;
type Update = Omit<MessageInitShape<typeof VariableUpdateSchema>, '$typeName'>;
type WriteOptions = Omit<MessageInitShape<typeof WriteRequestSchema>, '$typeName'>;

export function set(environment: string, updates: Readonly<Record<string, string | Update>> = {}): Operation {
  const variables = Object.entries(updates).map(([name, value]) => ({
    ...(typeof value === 'string' ? { value } : value),
    name,
  }));
  return { environment, action: { case: 'set', value: { createIfAbsent: true, variables } } };
}

export function unset(environment: string, ...names: string[]): Operation {
  return { environment, action: { case: 'unset', value: { names } } };
}

export function remove(environment: string): Operation {
  return { environment, action: { case: 'delete', value: {} } };
}

/** Creates the environment if necessary. */
export function child(environment: string, ...parents: string[]): Operation[] {
  return [set(environment), { environment, action: { case: 'setParents', value: { parents } } }];
}

export function grant(environment: string, scope = '', ...variables: string[]): Operation {
  return { environment, action: { case: 'linkGrants', value: { give: [{ scope, variables }] } } };
}

export function revoke(environment: string, scope = ''): Operation {
  return { environment, action: { case: 'linkGrants', value: { revoke: [scope] } } };
}

const anyValue = { type: null, min: '', max: '', allowed: [], pattern: '', maxAgeMs: 0, description: '' };

/** The administrator of a member with encryption, for tests of links and schemas. */
export class LinkedApi {
  readonly api: GuardedApi;
  readonly warnings: unknown[] = [];

  constructor(api: GuardedApi) {
    this.api = api;
  }

  static async start(): Promise<LinkedApi> {
    return new LinkedApi(await GuardedApi.start([]));
  }

  write(operations: readonly (Operation | Operation[])[], options: WriteOptions = {}): Promise<WriteResponse> {
    return this.api.calls.call(Environments.method.write, { ...options, operations: operations.flat() }, 'root');
  }

  /** The code and the message of the refusal. Throws if the write is accepted, or changes anything. */
  async refusalOf(operations: readonly (Operation | Operation[])[], options: WriteOptions = {}): Promise<string> {
    const state = (): string =>
      JSON.stringify([this.api.member.revision, this.api.member.tables.range('links', { limit: 1_000 })]);
    const before = state();
    const error = await this.write(operations, options).catch((thrown: unknown) => thrown);
    if (!(error instanceof Refused) || state() !== before) throw new Error('the write was not refused', { cause: error });
    return `${error.refusal.code}: ${rpcStatusOf(error.refusal).message}`;
  }

  async get(name: string, view: View = View.FULL, revision = 0n): Promise<Environment> {
    return (await this.api.calls.call(Environments.method.get, { name, options: { view, revision } }, 'root')).environment!;
  }

  async values(name: string, revision = 0n): Promise<Record<string, string | undefined>> {
    return Object.fromEntries((await this.get(name, View.FULL, revision)).variables.map((each) => [each.name, each.value]));
  }

  async schema(rules: Readonly<Record<string, Partial<VariableRule>>>, others: Partial<SchemaPolicy> = {}): Promise<void> {
    const variables = Object.keys(rules)
      .toSorted()
      .map((name) => ({ ...anyValue, required: false, secret: false, local: false, name, ...rules[name] }));
    const policy: SchemaPolicy = {
      kind: 'schema',
      name: 'rules',
      scope: 'app/',
      partial: [],
      closed: false,
      variables,
      ...others,
    };
    const proposal = internalProposal(
      { kind: 'set-policy', name: policy.name, policy, scopeBefore: null },
      { principal: 'root' },
    );
    const { result } = await this.api.member.propose(proposal, Infinity);
    if (result.kind === 'refused') throw new Refused(result.refusal);
  }

  get frozen(): string[] {
    return readLinkList(this.api.member.tables, linkLists.frozen('default'), '', 1_000);
  }

  /** Runs a new due worker until it has nothing to do. */
  resolve(): Promise<void> {
    return new DueWorker(this.api.member, this.api.keyring, { warn: (fields: unknown) => void this.warnings.push(fields) }).run();
  }
}
