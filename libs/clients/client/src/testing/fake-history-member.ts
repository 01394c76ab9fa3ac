import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import { ByteWriter } from '@env-cli/support';
import { ChangeKind, Consistency, type PipelineCall, type Status, type WatchResponseSchema } from '@env-cli/wire';

import { historyOfToken } from '../live/history.ts';
import { FakeClusterState, FakeMember, refusal, type WatchCallStream } from './fake-member.ts';

type Response = MessageInitShape<typeof WatchResponseSchema>;

export const historyName = 'shop/till';

/** One state of the environment, whose variable K has `value`. */
export interface FakeWrite {
  readonly revision: number;
  readonly value: string;
}

/** The state of a cluster between two restores. */
export class FakeHistory {
  readonly clusterId: string;
  readonly epoch: number;
  readonly writes: FakeWrite[];
  revision: number;

  constructor({ clusterId = 'a'.repeat(32), epoch = 1, writes = [] as readonly FakeWrite[], revision = 0 } = {}) {
    this.clusterId = clusterId;
    this.epoch = epoch;
    this.writes = [...writes];
    this.revision = revision;
  }

  /** A cluster from a backup with the first `count` writes. */
  restored(count: number): FakeHistory {
    const { clusterId, epoch, writes, revision } = this;
    return new FakeHistory({ clusterId, epoch: epoch + 2 ** 40, writes: writes.slice(0, count), revision: revision + 2 ** 32 });
  }

  token(revision: number): string {
    const writer = new ByteWriter().u8(1).u8(0).raw(Buffer.from(this.clusterId, 'hex')).varint(this.epoch);
    return `${Buffer.from(writer.raw(Buffer.alloc(16)).take()).toString('base64url')}.${revision}`;
  }
}

/** A fake member for followers of a name or a prefix. Its history can be replaced, and its state can fall behind. */
export class FakeHistoryMember {
  history: FakeHistory;
  /** Only strong reads show later writes. `sinceMs` is on the clock of `performance.now()`; without it, no lag is reported. */
  behind: { readonly revision: number; readonly sinceMs?: number } | null = null;
  /** `lost`: the history has never known the token. */
  token: 'valid' | 'lost' | 'deleted' = 'valid';
  watchesStarted = 0;
  strongReads = 0;
  #member: FakeMember | null = null;
  #address: string | undefined;
  readonly #watches = new Map<string, { readonly send: (response: Response) => void; sent: number }>();

  constructor(history = new FakeHistory()) {
    this.history = history;
  }

  get address(): string {
    return this.#address!;
  }

  get isWatched(): boolean {
    return this.#watches.size > 0;
  }

  /** Accepts connections, after it has closed the earlier ones. */
  async connect(): Promise<this> {
    if (this.#member !== null) this.#member.cut();
    else {
      const state = Object.assign(new FakeClusterState(), { header: () => this.#header() });
      const streams = new Map<WatchCallStream, number>();
      this.#member = await FakeMember.start(
        state,
        {
          refuse: () => this.#refusal(),
          pipeline: (stream, { calls }, member) =>
            member.response(
              stream,
              calls.map((call) => ({ id: call.id, result: this.#read(call) })),
            ),
          watch: (stream, { watchId, action }) => {
            if (!streams.has(stream)) streams.set(stream, streams.size);
            const key = `${streams.get(stream)} ${watchId}`;
            if (action.case !== 'start') this.#watches.delete(key);
            else this.#watch(key, (response) => stream.write({ watchId, ...response }), action.value.resumeToken);
          },
          unary: {
            'Environments.List': () => ({ environments: this.#environments(this.#revision) }),
            'Routes.Locate': () => ({
              token: this.#header().token,
              history: `${this.history.clusterId}-${this.history.epoch}`,
              local: true,
              revealed: ['shop/*'],
              ...this.#lag(),
            }),
          },
        },
        this.#address,
      );
      this.#address = this.#member.address;
    }
    this.#watches.clear();
    return this;
  }

  /** Like a cut that neither side notices. */
  freeze(): void {
    this.#member?.freeze();
  }

  /** Closes the connections and refuses all calls. It keeps its port, which another process could take. */
  stop(): void {
    this.#member?.refuseConnections(true);
  }

  /** Continues after `stop`, with new connections. */
  async resume(): Promise<void> {
    this.#member?.refuseConnections(false);
    await this.connect();
  }

  close(): void {
    this.#member?.stop();
  }

  set(value: string): void {
    this.history.writes.push({ revision: ++this.history.revision, value });
    this.report();
  }

  /** Sends the changes or the progress to all watches. `problem` is that of their lag. */
  report(problem?: string): void {
    const revision = this.#revision;
    for (const watch of this.#watches.values()) {
      const changes = this.history.writes.flatMap((write, at) => {
        if (write.revision <= watch.sent || write.revision > revision) return [];
        const kind = at === 0 ? ChangeKind.CREATED : ChangeKind.UPDATED;
        const variables = [{ name: 'K', after: variableOf(write) }];
        return [{ kind, environment: historyName, revision: BigInt(write.revision), version: BigInt(at + 1), variables }];
      });
      watch.sent = Math.max(watch.sent, revision);
      const event: NonNullable<Response['event']> =
        changes.length > 0 ? ({ case: 'changes', value: { changes } } as const) : ({ case: 'progress', value: {} } as const);
      watch.send({ event, ...this.#position(watch.sent, problem) });
    }
  }

  get #revision(): number {
    return this.behind?.revision ?? this.history.revision;
  }

  #header(): ReturnType<FakeClusterState['header']> {
    return { revision: BigInt(this.#revision), token: this.history.token(this.#revision), memberId: 1n, leaderAddress: '' };
  }

  #position(revision: number, problem?: string): Pick<Response, 'revision' | 'resumeToken' | 'lag'> {
    return { revision: BigInt(revision), resumeToken: this.history.token(revision), ...this.#lag(problem) };
  }

  #lag(problem = 'the home is silent'): Pick<Response, 'lag'> {
    const sinceMs = this.behind?.sinceMs;
    if (sinceMs === undefined) return {};
    return { lag: { age: durationFromMs(Math.ceil(performance.now() - sinceMs)), problem } };
  }

  #refusal(): Status | undefined {
    const { clusterId, epoch } = this.history;
    if (this.token === 'valid') return undefined;
    return refusal('TOKEN_REJECTED', this.token === 'lost' ? { cluster_id: clusterId, epoch: String(epoch) } : {});
  }

  #tokenRefusal(token: string): Status | null {
    const { clusterId, epoch } = historyOfToken(token) ?? this.history;
    if (clusterId !== this.history.clusterId) return refusal('TOKEN_FOREIGN');
    return epoch === this.history.epoch ? null : refusal('EPOCH_CHANGED');
  }

  #environments(upTo: number): object[] {
    const writes = this.history.writes.filter(({ revision }) => revision <= upTo);
    return writes.slice(-1).map((write) => ({
      name: historyName,
      variables: [variableOf(write)],
      createRevision: BigInt(writes[0]!.revision),
      modifyRevision: BigInt(write.revision),
      version: BigInt(writes.length),
    }));
  }

  #read({ call }: PipelineCall): NonNullable<Parameters<FakeMember['response']>[1][number]['result']> {
    if (call.case !== 'get' && call.case !== 'batchGet') return { case: 'error', value: refusal('INTERNAL') };
    const { token = '', revision = 0n, consistency } = call.value.options ?? {};
    const isStrong = consistency === Consistency.STRONG;
    if (isStrong) this.strongReads++;
    const refused = this.#tokenRefusal(token);
    if (refused !== null) return { case: 'error', value: refused };
    const environments = this.#environments(Number(revision) || (isStrong ? this.history.revision : this.#revision));
    const lag = isStrong || revision > 0n ? {} : this.#lag();
    if (call.case === 'batchGet')
      return {
        case: 'batchGet',
        value: { environments, missing: environments.length > 0 ? [] : [historyName], ...lag } as never,
      };
    if (environments.length === 0) return { case: 'error', value: refusal('ENVIRONMENT_NOT_FOUND') };
    return { case: 'get', value: { environment: environments[0], ...lag } as never };
  }

  #watch(key: string, send: (response: Response) => void, resumeToken: string): void {
    const status = this.#tokenRefusal(resumeToken);
    if (status !== null) return send({ event: { case: 'ended', value: { status } } });
    const sent = resumeToken === '' ? this.#revision : Number(resumeToken.split('.')[1]);
    send({ event: { case: 'started', value: { startRevision: BigInt(sent + 1) } }, ...this.#position(sent) });
    this.watchesStarted++;
    this.#watches.set(key, { send, sent });
    if (resumeToken !== '') this.report();
  }
}

function variableOf({ revision, value }: FakeWrite): { name: string; value: string; valueBytes: bigint; modifyRevision: bigint } {
  return { name: 'K', value, valueBytes: BigInt(value.length), modifyRevision: BigInt(revision) };
}
