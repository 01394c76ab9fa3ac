import assert from 'node:assert/strict';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readIntegrity } from '@env-cli/environments';
import {
  type ChangeRequest,
  ChangeRequests,
  type ChangeRequestsShowResponse,
  Environments,
  Protections,
  type ProtectionSchema,
  RequestState,
  View,
  type WriteRequestSchema,
} from '@env-cli/wire';
import { jest } from '@jest/globals';

import { Refused } from '../calls/errors/refusal.ts';
import { rpcStatusOf } from '../calls/errors/status.ts';
import { AccessControl } from '../calls/rights/access-control.ts';
import { SpaceReserve } from '../calls/writes/space-reserve.ts';
import { RequestWorker } from '../features/change-requests/request-worker.ts';
import { grantOf } from './access-rules.ts';
import { GuardedApi } from './guarded-api.ts';
import { LinkedApi, type Operation } from './linked-api.ts';

type Fields<Schema extends typeof WriteRequestSchema | typeof ProtectionSchema> = Omit<MessageInitShape<Schema>, '$typeName'>;
type WriteOptions = Fields<typeof WriteRequestSchema>;

/**
 * A member for tests of protections. The leads `lea` and `leo` and the maintainer `max` can reveal, the editors `eve` and `ed` cannot, and
 * `vic` can only read. All have their rights for `app/`.
 */
export class ProtectedApi extends LinkedApi {
  static override async start(): Promise<ProtectedApi> {
    const roles = { lea: 'developer', leo: 'developer', max: 'maintainer', eve: 'editor', ed: 'editor', vic: 'viewer' } as const;
    const api = await GuardedApi.start(Object.entries(roles).map(([name, role]) => grantOf(name, role, 'app/')));
    api.member.nowMs = Date.now();
    return new ProtectedApi(api);
  }

  /** The clock of the process follows that of the log, as at a real leader. Each entry takes a second. */
  readonly #clock = jest.spyOn(Date, 'now').mockImplementation(() => this.api.member.nowMs);

  /** Fails if the worker could not execute a command. */
  async close(): Promise<void> {
    this.#clock.mockRestore();
    await this.api.close();
    assert.deepEqual(this.warnings, []);
  }

  /** By default, `lea` and `leo` approve the requests of `eve` and `max`. */
  protect(scopes: string | readonly string[], fields: Fields<typeof ProtectionSchema> = {}, caller = 'root') {
    const lists = fields.selfApproval ? {} : { approvers: ['lea', 'leo'], authors: ['eve', 'max'] };
    const protections = [scopes].flat().map((scope) => ({ scope, ...lists, ...fields }));
    return this.api.calls.call(Protections.method.put, { protections }, caller);
  }

  unprotect(scope: string, caller = 'root') {
    return this.api.calls.call(Protections.method.delete, { scopes: [scope] }, caller);
  }

  writeAs(caller: string, operations: readonly (Operation | Operation[])[], options: WriteOptions = {}) {
    return this.api.calls.call(Environments.method.write, { ...options, operations: operations.flat() }, caller);
  }

  /** Returns the number of the request, or 0. */
  async submit(
    caller: string,
    operations: readonly (Operation | Operation[])[],
    { inMs, ...options }: WriteOptions & { readonly inMs?: number } = {},
  ): Promise<bigint> {
    const write = { ...options, operations: operations.flat() };
    const runTime = inMs === undefined ? undefined : timestampFromMs(this.api.member.nowMs + inMs);
    return (await this.api.calls.call(ChangeRequests.method.submit, { write, runTime }, caller)).request?.number ?? 0n;
  }

  show(caller: string, number: bigint, view: View = View.MASKED): Promise<ChangeRequestsShowResponse> {
    return this.api.calls.call(ChangeRequests.method.show, { number, view }, caller);
  }

  async approve(caller: string, number: bigint): Promise<ChangeRequest> {
    const { nonce } = await this.show('root', number);
    return (await this.api.calls.call(ChangeRequests.method.approve, { number, nonce }, caller)).request!;
  }

  /** Such as `FAILED: it was not approved within 30 days`. */
  async stateOf(number: bigint): Promise<string> {
    const { state, problem } = (await this.show('root', number)).request!;
    return [Object.keys(RequestState)[state], problem].filter(Boolean).join(': ');
  }

  /** Lets time pass, and runs a new worker until nothing is due. */
  work(afterMs = 0): Promise<void> {
    const { member, keyring: secrets, calls } = this.api;
    member.nowMs += afterMs;
    const log = { warn: (fields: unknown) => void this.warnings.push(fields) };
    return new RequestWorker({
      member,
      secrets,
      access: calls.modules.get(AccessControl),
      reserve: calls.modules.get(SpaceReserve),
      log,
    }).run();
  }

  get alarms(): string[] {
    return readIntegrity(this.api.member.tables).alarms.map(({ kind }) => kind);
  }

  /** The code and the message of a refusal. Throws if the call is accepted, or changes an environment, a protection or a request. */
  async refused(call: () => Promise<unknown>): Promise<string> {
    const { member } = this.api;
    const state = (): string =>
      JSON.stringify([
        member.revision,
        ...(['policies', 'requests'] as const).map((table) => member.tables.range(table, { limit: 1_000 })),
      ]);
    const before = state();
    const error = await call().catch((thrown: unknown) => thrown);
    if (!(error instanceof Refused) || state() !== before) throw new Error('the call was not refused', { cause: error });
    return `${error.refusal.code}: ${rpcStatusOf(error.refusal).message}`;
  }
}
