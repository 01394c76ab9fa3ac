import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { create, fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import type { GrantInput } from '@env-cli/access';
import { masterKeyFile } from '@env-cli/encryption';
import { type Change, Environments, type OperationSchema, View, WatchRequestSchema, WatchResponseSchema } from '@env-cli/wire';

import { type AuditedEvent, noAudit } from '../calls/audit/audit.ts';
import { Refused } from '../calls/errors/refusal.ts';
import { Keyring } from '../calls/secrets/keyring.ts';
import { switchAccessOn } from './access-rules.ts';
import { FakeMember } from './fake-member.ts';
import { InProcessApi } from './in-process-calls.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

interface Seen {
  readonly events: AuditedEvent[];
  readonly faults: string[];
}

/** The API of one member with encryption and access control, as in production. `root` is its administrator. */
export class GuardedApi {
  readonly member: FakeMember;
  readonly calls: InProcessApi;
  /** The events of the audit log that controllers report. */
  readonly events: AuditedEvent[];
  readonly keyring: Keyring;
  readonly #faults: readonly string[];

  private constructor(member: FakeMember, keyring: Keyring, calls: InProcessApi, seen: Seen) {
    this.member = member;
    this.keyring = keyring;
    this.calls = calls;
    this.events = seen.events;
    this.#faults = seen.faults;
  }

  static async start(grants: readonly GrantInput[], member = FakeMember.alone()): Promise<GuardedApi> {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-guarded-'));
    try {
      const path = join(folder, 'master.key');
      writeFileSync(path, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
      const file = masterKeyFile(path);
      const keys = file.keys();
      const keyring = await Keyring.open(member, {
        masterKeys: { ...file, keys: () => keys },
        activationDelayMs: 0,
        dataKeyAgeMaxMs: Number.MAX_SAFE_INTEGER,
        log,
      });
      await switchAccessOn(member, grants);
      const seen: Seen = { events: [], faults: [] };
      const calls = await InProcessApi.of(member, {
        deadlineMs: 20_000,
        faults: {
          unexpected: (where, what) => seen.faults.push(`${where}: ${what}`),
          broken: (error) => seen.faults.push(error.message),
        },
        secrets: keyring,
        hasTls: true,
        audit: { ...noAudit, record: (event) => void seen.events.push(event) },
      });
      return new GuardedApi(member, keyring, calls, seen);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  /** Returns the revision after the write. */
  async write(caller: string, ...operations: MessageInitShape<typeof OperationSchema>[]): Promise<bigint> {
    return (await this.calls.call(Environments.method.write, { operations }, caller)).header!.revision;
  }

  /** The changes of all environments that a watch from the first revision gets until it has caught up. */
  async watched(caller: string, view: View = View.MASKED): Promise<Change[]> {
    const { calls } = this;
    const call = calls.start(Environments.method.watch, caller);
    const start = { scope: { case: 'prefix', value: '' }, startRevision: 1n, view } as const;
    call.send(create(WatchRequestSchema, { watchId: 1n, action: { case: 'start', value: start } }));
    const changes: Change[] = [];
    for await (const bytes of calls.responses(call)) {
      const { event } = fromBinary(WatchResponseSchema, bytes);
      if (event.case === 'changes') changes.push(...event.value.changes);
      else if (event.case !== 'started') call.cancel();
    }
    return changes;
  }

  /** Fails if the member has met a bug. */
  async close(): Promise<void> {
    await this.calls.close();
    this.keyring.stop();
    assert.deepEqual(this.#faults, []);
  }
}

/** The code of the refusal of a call, or `ok`. */
export async function outcomeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'ok';
  } catch (error) {
    if (error instanceof Refused) return error.refusal.code;
    throw error;
  }
}

/** A response as text in which a test can search for values. */
export function textOf(response: unknown): string {
  return JSON.stringify(response, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
}
