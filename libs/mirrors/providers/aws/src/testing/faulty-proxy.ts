import { Agent, createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { permissionsOf } from './permissions.ts';
import { allows, type Permission, type Statement } from './policy.ts';
import { type SeenCall, seenCall } from './seen-call.ts';

/** The simulated result of a call. */
export type Fate =
  | { readonly kind: 'pass' }
  /** The service throttles the call. */
  | { readonly kind: 'throttle'; readonly retryAfterSeconds?: number }
  /** The service has a fault. */
  | { readonly kind: 'fail'; readonly status: number; readonly type: string; readonly message: string }
  /** The connection is lost before or after the service has handled the call. */
  | { readonly kind: 'cut-before' | 'cut-after' }
  /** The response is changed. With a promise, the call first waits for it. */
  | { readonly kind: 'rewrite'; readonly transform: (body: string) => string; readonly until?: Promise<void> }
  /** The call continues after a promise. */
  | { readonly kind: 'delay'; readonly until: Promise<void> };

const pass: Fate = { kind: 'pass' };

/**
 * A proxy on the loopback interface between a client and an emulator. It simulates faults, enforces a policy, and corrects
 * the version handling of the emulators.
 */
export class FaultyProxy {
  readonly calls: SeenCall[] = [];
  /** Chooses the result of each call. */
  fate: (call: SeenCall) => Fate = () => pass;
  /** The IAM policy of all clients. Null: everything is allowed. `reset` keeps it. */
  policy: readonly Statement[] | null = null;
  /** The permissions that the policy has denied. */
  readonly denials: Permission[] = [];
  /** Difference between the clocks of the service and the client, in milliseconds. Calls with a wrong time are rejected. */
  clockAheadMs = 0;
  /** The secrets that lists omit. Null: lists are current. */
  #unlisted: Set<string> | null = null;
  readonly #server: Server;
  readonly #emulatorPort: number;
  /** The connections end with the proxy, so that an aborted call does not outlive its test. */
  readonly #outward = new Agent({ keepAlive: true });

  private constructor(emulatorPort: number) {
    this.#emulatorPort = emulatorPort;
    this.#server = createServer((incoming, outgoing) => {
      // If one side disconnects, the other connection is closed too.
      this.#handle(incoming, outgoing).catch(() => outgoing.destroy());
    });
  }

  static async before(emulatorPort: number): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(emulatorPort);
    await new Promise<void>((ready) => proxy.#server.listen(0, '127.0.0.1', () => ready()));
    return proxy;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The recorded operations, or only the given ones. */
  operations(...of: readonly string[]): string[] {
    return this.calls.map(({ operation }) => operation).filter((operation) => of.length === 0 || of.includes(operation));
  }

  /** Calls that change something. */
  writes(): SeenCall[] {
    return this.calls.filter(({ operation }) => !/^(Get|Batch|List|Describe|STS)/.test(operation));
  }

  /** Lists omit the secrets that clients create from now on, as they can for five minutes (API reference of ListSecrets). */
  delayLists(): void {
    this.#unlisted = new Set();
  }

  reset(): void {
    this.#unlisted = null;
    this.calls.length = 0;
    this.denials.length = 0;
    this.fate = () => pass;
    this.clockAheadMs = 0;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    this.#outward.destroy();
    await new Promise<void>((closed) => this.#server.close(() => closed()));
  }

  async #handle(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of incoming) chunks.push(chunk as Buffer);
    const requestBody = Buffer.concat(chunks);
    const call = seenCall(incoming, requestBody);
    this.calls.push(call);
    const serviceMs = Date.now() + this.clockAheadMs;
    outgoing.setHeader('date', new Date(serviceMs).toUTCString());
    if (Math.abs(signedAtMs(incoming) - serviceMs) > skewMsMax) {
      return respond(outgoing, 403, { __type: 'InvalidSignatureException', message: 'Signature not yet current' }, {});
    }
    const denied = this.#denialOf(call);
    if (denied !== null) return respond(outgoing, 400, { __type: 'AccessDeniedException', message: denied }, {});
    const fate = this.fate(call);
    switch (fate.kind) {
      case 'throttle': {
        const headers = fate.retryAfterSeconds === undefined ? {} : { 'retry-after': String(fate.retryAfterSeconds) };
        return respond(outgoing, 400, { __type: 'ThrottlingException', message: 'Rate exceeded' }, headers);
      }
      case 'fail':
        return respond(outgoing, fate.status, { __type: fate.type, message: fate.message }, {});
      case 'cut-before':
        outgoing.destroy();
        return;
      case 'delay':
      case 'rewrite':
        await fate.until;
        break;
      case 'pass':
      case 'cut-after':
        break;
    }
    const passed = await this.#respond(call, incoming, requestBody);
    if (fate.kind === 'cut-after') {
      outgoing.destroy();
      return;
    }
    const body = fate.kind === 'rewrite' ? fate.transform(passed.body.toString()) : passed.body;
    outgoing.writeHead(passed.status, passed.headers).end(body);
  }

  /** The message of AWS if the policy denies the call; otherwise null. */
  #denialOf(call: SeenCall): string | null {
    const { policy } = this;
    const denied = policy === null ? undefined : permissionsOf(call).find((permission) => !allows(policy, permission));
    if (denied === undefined) return null;
    this.denials.push(denied);
    return `User: member is not authorized to perform: ${denied.action} on resource: ${denied.resource}`;
  }

  /** A batch needs GetSecretValue for each secret, and lists the denied ones in `Errors` (API reference of BatchGetSecretValue). */
  #withoutDeniedSecrets(call: SeenCall, passed: EmulatorResponse): EmulatorResponse {
    if (passed.status !== 200) return passed;
    const batch = JSON.parse(passed.body.toString());
    const Errors = batch.Errors ?? [];
    const SecretValues = [];
    for (const secret of batch.SecretValues ?? []) {
      const Message = this.#denialOf({ ...call, operation: 'GetSecretValue', key: secret.Name });
      if (Message === null) SecretValues.push(secret);
      else Errors.push({ SecretId: secret.Name, ErrorCode: 'AccessDeniedException', Message });
    }
    return { ...passed, body: Buffer.from(JSON.stringify({ ...batch, SecretValues, Errors })) };
  }

  async #respond(call: SeenCall, incoming: IncomingMessage, requestBody: Buffer): Promise<EmulatorResponse> {
    if (call.operation !== 'PutSecretValue') {
      const passed = await this.#passed(incoming, requestBody);
      if (call.operation === 'CreateSecret') this.#unlisted?.add(call.key);
      if (call.operation === 'ListSecrets' && this.#unlisted !== null) return withoutSecrets(passed, this.#unlisted);
      if (call.operation === 'BatchGetSecretValue') return this.#withoutDeniedSecrets(call, passed);
      return call.operation === 'DescribeSecret' && passed.status === 200 ? withoutDeprecatedVersions(passed) : passed;
    }
    const { SecretId, ClientRequestToken: VersionId, SecretString } = call.body;
    const callEmulator = (operation: string, body: object) => {
      const headers = { ...incoming.headers, 'x-amz-target': `secretsmanager.${operation}` };
      return this.#passed({ headers }, Buffer.from(JSON.stringify(body)));
    };
    const known = await callEmulator('GetSecretValue', { SecretId, VersionId });
    if (known.status === 200) return ignoredWrite(known, SecretString);
    const passed = await this.#passed(incoming, requestBody);
    await callEmulator('UpdateSecretVersionStage', {
      SecretId,
      VersionStage: `${hiddenLabelPrefix}${String(VersionId)}`,
      MoveToVersionId: VersionId,
    });
    return passed;
  }

  #passed(
    { method = 'POST', url = '/', headers }: Pick<IncomingMessage, 'headers'> & Partial<Pick<IncomingMessage, 'method' | 'url'>>,
    body: Buffer,
  ): Promise<EmulatorResponse> {
    return new Promise((resolve, reject) => {
      const outward = request(
        {
          host: '127.0.0.1',
          port: this.#emulatorPort,
          method,
          path: url,
          headers: { ...headers, 'content-length': body.length },
          agent: this.#outward,
        },
        (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.on('error', reject);
          response.on('end', () => {
            const type = response.headers['content-type'] ?? 'application/x-amz-json-1.1';
            resolve({ status: response.statusCode ?? 500, headers: { 'content-type': type }, body: Buffer.concat(chunks) });
          });
        },
      );
      outward.on('error', reject);
      outward.end(body);
    });
  }
}

interface EmulatorResponse {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: Buffer;
}

/**
 * The start of labels that only the emulator sees. AWS keeps a version for some time after it has lost its last label, but an
 * emulator removes it immediately.
 */
const hiddenLabelPrefix = 'kept-by-the-proxy-';

/** "If a version with this value already exists [with the same value], the request is ignored" (API reference of PutSecretValue). */
function ignoredWrite(known: EmulatorResponse, value: unknown): EmulatorResponse {
  const { SecretString, ...version } = JSON.parse(known.body.toString());
  if (SecretString !== value) {
    const body = { __type: 'ResourceExistsException', message: 'The version has another value.' };
    return { ...known, status: 400, body: Buffer.from(JSON.stringify(body)) };
  }
  return { ...known, body: Buffer.from(JSON.stringify({ ...version, VersionStages: labelsOfAws(version.VersionStages ?? []) })) };
}

/** "Versions without staging labels are considered deprecated" and are not listed (API reference of DescribeSecret). */
function withoutDeprecatedVersions(described: EmulatorResponse): EmulatorResponse {
  const secret = JSON.parse(described.body.toString());
  const listed = Object.entries<readonly string[]>(secret.VersionIdsToStages ?? {})
    .map(([id, labels]) => [id, labelsOfAws(labels)] as const)
    .filter(([, labels]) => labels.length > 0);
  return { ...described, body: Buffer.from(JSON.stringify({ ...secret, VersionIdsToStages: Object.fromEntries(listed) })) };
}

function withoutSecrets(listed: EmulatorResponse, names: ReadonlySet<string>): EmulatorResponse {
  const page = JSON.parse(listed.body.toString());
  const SecretList = page.SecretList.filter(({ Name }: { readonly Name: string }) => !names.has(Name));
  return { ...listed, body: Buffer.from(JSON.stringify({ ...page, SecretList })) };
}

function labelsOfAws(labels: readonly string[]): string[] {
  return labels.filter((label) => !label.startsWith(hiddenLabelPrefix));
}

function respond(outgoing: ServerResponse, status: number, body: object, headers: Record<string, string>): void {
  outgoing.writeHead(status, { 'content-type': 'application/x-amz-json-1.1', ...headers }).end(JSON.stringify(body));
}

/** Accepted difference between the signature time and the service time, in milliseconds. */
const skewMsMax = 300_000;

/** From `20261218T043800Z`. */
function signedAtMs({ headers }: IncomingMessage): number {
  const [, year, month, day, hour, minute, second] = /^(....)(..)(..)T(..)(..)(..)Z$/.exec(String(headers['x-amz-date'])) ?? [];
  return Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
}
