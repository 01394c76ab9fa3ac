import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';

import { create, type DescMethod, fromBinary, fromJsonString, type Message, toBinary, toJsonString } from '@bufbuild/protobuf';
import { Environments, statusNames, StatusSchema, WriteRequestSchema } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { CallCounts } from '../../../apps/server/src/base/observability/call-counts.ts';
import { type Place, prepareMatrix, requests } from '../../../apps/server/src/testing/access-matrix.ts';
import { InProcessApi } from '../../../apps/server/src/testing/in-process-calls.ts';
import { infoOf } from '../../../apps/server/src/testing/test-server.ts';
import { roles } from '../../../libs/security/access/src/index.ts';
import { framed, HttpUser } from './requests.ts';
import { ServedApi } from './served-api.ts';

interface Result {
  readonly code: string;
  readonly reason: string | undefined;
  readonly response: Message | null;
}

/** One of three equal members, each of which gets all calls in one form. */
class Side {
  readonly form: 'grpc' | 'proto' | 'json';
  api!: ServedApi;
  readonly users = new Map<string | null, HttpUser>();

  constructor(form: Side['form']) {
    this.form = form;
  }

  async start(): Promise<void> {
    const api = (this.api = await ServedApi.start('optional'));
    await prepareMatrix(InProcessApi.on(api.server.modules, 60_000));
    const origin = this.form === 'grpc' ? `https://${api.server.address}` : api.origin;
    for (const caller of callers)
      this.users.set(caller, new HttpUser(origin, await api.tlsOf(caller), this.form === 'json' ? 1 : 2));
    const variables = [{ name: 'KEY', value: 'secret', secret: true }];
    const operations = [{ environment: 'payments/prod', action: { case: 'set' as const, value: { variables } } }];
    await this.call('a-admin', write, create(WriteRequestSchema, { operations }));
  }

  /** Returns the result with the audit records of the call, without the parts that are random or depend on the time. */
  async call(
    caller: string | null,
    method: DescMethod,
    request: Message | Uint8Array[],
  ): Promise<Result & { records: object[] }> {
    const user = this.users.get(caller)!;
    const path = `/${method.parent.typeName}/${method.name}`;
    const parts = Array.isArray(request)
      ? request
      : [this.form === 'json' ? Buffer.from(toJsonString(method.input, request)) : toBinary(method.input, request)];
    const result = await (this.form === 'grpc' ? grpcCall(user, path, method, parts) : this.#httpCall(user, path, method, parts));
    return JSON.parse(JSON.stringify({ ...result, records: this.api.events.splice(0) }, comparable)) as never;
  }

  async #httpCall(user: HttpUser, path: string, { output }: DescMethod, parts: Uint8Array[]): Promise<Result> {
    const { status, json, text, body } = await user.send(path, {
      body: parts,
      headers: { 'content-type': `application/${this.form}` },
    });
    if (status !== 200) return { code: String(json['code']).toUpperCase(), reason: json['reason'] as string, response: null };
    return {
      code: 'OK',
      reason: undefined,
      response: this.form === 'json' ? fromJsonString(output, text) : fromBinary(output, body),
    };
  }
}

async function grpcCall({ session }: HttpUser, path: string, { output }: DescMethod, parts: Uint8Array[]): Promise<Result> {
  const stream = session!.request({ ':path': path, ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' });
  const headers: IncomingHttpHeaders = {};
  const body: Buffer[] = [];
  for (const event of ['response', 'trailers']) stream.on(event, (received) => Object.assign(headers, received));
  await once(stream.on('data', (part: Buffer) => body.push(part)).end(framed(Buffer.concat(parts))), 'close');
  const [code, details] = [statusNames[Number(headers['grpc-status'])]!, headers['grpc-status-details-bin']?.toString()];
  const reason = details && infoOf(fromBinary(StatusSchema, Buffer.from(details, 'base64')))?.reason;
  return { code, reason, response: code === 'OK' ? fromBinary(output, Buffer.concat(body).subarray(5)) : null };
}

function comparable(key: string, value: unknown): unknown {
  if (/^(time|\w+Time|token|id|cpuSeconds|memoryShare|diskFreeBytes|diskWaitSeconds)$/.test(key)) return typeof value;
  // They depend on when each protocol opens and closes its connections.
  if (key === 'clientCertificates') return typeof value;
  // Measured times decide which callers are listed, and their order.
  if (key === 'callers') return typeof value;
  if (key === 'address') return String(value).replace(/:\d+$/, '');
  if (key === 'object') return String(value).replace(/ with the id \S+/, '');
  // Their order follows their random ids.
  if (key === 'tokens') return (value as object[]).map((token) => JSON.stringify(token, comparable)).toSorted();
  return typeof value === 'bigint' ? String(value) : value;
}

export const { get, write } = Environments.method;
const callers = [null, ...roles.map((role) => `a-${role}`)];
const sides = [new Side('grpc'), new Side('proto'), new Side('json')] as const;
export const [grpc, proto] = sides;

/** Gives the suite one member for each protocol. */
export function useSides(): void {
  beforeAll(() => Promise.all(sides.map((side) => side.start())));
  afterAll(async () => {
    for (const { users, api } of sides) {
      for (const { session } of users.values()) session?.destroy();
      await api.close();
    }
  });
}

const countsOf = ({ api }: Side): unknown =>
  Object.entries(api.server.modules.get(CallCounts).figures()).filter(([name]) => name.startsWith('api_requests_total'));

/** The test makes thousands of calls in turn, which can exceed the default time limit on a busy machine. */
export function accessMatrixTest(comparedPlaces: readonly Place[]): void {
  test('each cell of the access matrix has the same result, audit records and metrics with gRPC, binary HTTP and JSON', async () => {
    let seen = '';
    for (const [form, method, requestAt] of requests) {
      const messages = comparedPlaces.map((place) => create(method.input, requestAt(place) as never));
      for (const [text, request] of new Map(messages.map((message) => [toJsonString(method.input, message), message]))) {
        for (const caller of callers) {
          const [expected, ...others] = await Promise.all(sides.map((side) => side.call(caller, method, request)));
          const cell = `${caller} ${method.name} ${form} ${text}`;
          for (const other of others) expect({ [cell]: other }).toEqual({ [cell]: expected });
          seen += JSON.stringify(expected!.records);
        }
      }
    }
    for (const record of [/"verb":"reveal"[^}]+"allowed"/, /ACCESS_DENIED/, /UNIDENTIFIED/]) expect(seen).toMatch(record);
    for (const side of sides.slice(1)) expect(countsOf(side)).toEqual(countsOf(grpc));
  }, 600_000);
}
