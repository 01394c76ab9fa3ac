import { randomBytes } from 'node:crypto';

import { create, fromBinary, type MessageInitShape, type MessageShape } from '@bufbuild/protobuf';
import { moveHome, type PlacementRequest, setPlacement } from '@env-cli/federation';
import { type Holding, placedAt } from '@env-cli/regions';
import { Environments, Sessions, type WriteResponse } from '@env-cli/wire';

import { noCertificate } from '../base/tls/certificate-identity.ts';
import { Gate } from '../calls/admission/gate.ts';
import type { AgeTimes } from '../calls/reads/state-ages.ts';
import { pathOf } from '../calls/regions/region-calls.ts';
import { EnvironmentsController } from '../features/environments/environments.controller.ts';
import { InProcessCall } from './in-process-calls.ts';
import { setOperation } from './operations.ts';
import { type TestRegionOptions, TestRegions } from './test-regions.ts';

type Methods = typeof Environments.method;
type RequestOf<M extends keyof Methods> = MessageInitShape<Methods[M]['input']>;
type ResponseOf<M extends keyof Methods> = MessageShape<Methods[M]['output']>;

/** A federation as its clients use it. The first region creates the placements. */
export class PlacedRegions {
  readonly all: TestRegions;
  readonly #names: readonly string[];
  #release: () => void = () => undefined;

  private constructor(all: TestRegions, names: readonly string[]) {
    this.all = all;
    this.#names = names;
  }

  static async start(names: readonly string[], optionsOf?: (name: string) => TestRegionOptions): Promise<PlacedRegions> {
    const regions = new PlacedRegions(await TestRegions.federated(names, optionsOf), names);
    // Equal numbers would hide a revision of the wrong region.
    for (const [at, name] of names.entries()) for (let n = 0; n <= at * 20; n++) await regions.set(name, 'local', String(n));
    return regions;
  }

  /** Waits until each region has what the settings give it, or a holding that `isReady` accepts. */
  async place(prefix: string, settings: Partial<PlacementRequest> = {}, isReady = isSettled): Promise<void> {
    const home = this.#names[0]!;
    await setPlacement(this.all.get(home).operation, { namespace: 'default', prefix, force: false, ...settings });
    await this.#agree(prefix, home, isReady);
  }

  async move(prefix: string, from: string, to: string): Promise<void> {
    await moveHome(this.all.get(from).operation, { namespace: 'default', prefix }, to);
    const { number } = (await this.all.get(to).region.local.federation('any'))!;
    await this.#agree(prefix, to, (holding) => isSettled(holding) && (holding.kind !== 'copy' || holding.source === number));
  }

  call<M extends keyof Methods>(region: string, method: M, request: RequestOf<M>, deadlineMs = 20_000): Promise<ResponseOf<M>> {
    return this.all.get(region).client.call(Environments, method, request, { deadlineMs });
  }

  /** A call with the certificate of a principal. Rejects with the error of the handler. */
  async callAs<M extends 'get' | 'list' | 'write' | 'history'>(
    principal: string,
    region: string,
    name: M,
    init: RequestOf<M>,
  ): Promise<ResponseOf<M>> {
    const { modules } = this.all.get(region).server;
    const method = Environments.method[name];
    const request = create(method.input, init as never);
    const call = new InProcessCall(pathOf(method), 20_000, { ...noCertificate, hasCertificate: true, principal });
    const context = await modules.get(Gate).admit(call, request);
    return fromBinary(method.output, await modules.get(EnvironmentsController)[name](request as never, context)) as ResponseOf<M>;
  }

  /** Sets the variable `A`. */
  set(
    region: string,
    name: string,
    value: string,
    rest: Omit<RequestOf<'write'>, '$typeName'> = {},
    deadlineMs?: number,
  ): Promise<WriteResponse> {
    return this.call(region, 'write', { operations: [setOperation(name, { A: value })], ...rest }, deadlineMs);
  }

  /** Reads the variable `A`. */
  async value(
    region: string,
    name: string,
    options: RequestOf<'get'>['options'] = {},
    deadlineMs?: number,
  ): Promise<string | undefined> {
    return (await this.call(region, 'get', { name, options }, deadlineMs)).environment?.variables[0]?.value;
  }

  /** Opens a session, and returns the place of its first write. */
  async session(region: string): Promise<{ sessionId: Uint8Array; sequence: bigint; firstIncomplete: bigint }> {
    const sessionId = new Uint8Array(randomBytes(16));
    await this.all.get(region).client.call(Sessions, 'open', { sessionId });
    return { sessionId, sequence: 1n, firstIncomplete: 1n };
  }

  /** The number of messages that a region has sent for a method. */
  sent(region: string, method: string): number {
    return this.all.network.messages.filter((message) => message.from === region && message.method === method).length;
  }

  measureLags(times?: AgeTimes): void {
    for (const name of this.#names) this.all.get(name).server.measureLags(times);
  }

  /** No change reaches a copy until {@link heal}. */
  holdFeeds(): void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#release = resolve;
    this.all.network.beforeResponse = (method) => (method === 'feed' ? promise : Promise.resolve());
  }

  /** Begins a later fill of the names after `after`, which ends after {@link heal}. */
  async holdInFill(region: string, prefix: string, after: string): Promise<void> {
    this.holdFeeds();
    const { local } = this.all.get(region).region;
    const { id } = placedAt((await local.federation('any'))!, 'default', prefix)!.placement;
    await local.change({ kind: 'repair', id, range: { after, upTo: null } });
  }

  heal(): void {
    this.all.network.beforeResponse = null;
    this.#release();
    this.all.heal();
  }

  close(): Promise<void> {
    this.heal();
    return this.all.close();
  }

  async #agree(prefix: string, home: string, isReady: (holding: Holding) => boolean): Promise<void> {
    const federation = await this.all.get(home).region.local.federation('any');
    const { stamp } = placedAt(federation!, 'default', prefix)!.placement.settings;
    for (const name of this.#names) {
      await this.all.get(name).until((known) => {
        const placed = placedAt(known, 'default', prefix);
        return placed?.placement.settings.stamp === stamp && placed.placement.tenure.homeName === home && isReady(placed.holding);
      });
    }
  }
}

function isSettled(holding: Holding): boolean {
  if (holding.kind === 'shared') return holding.phase === 'open';
  return holding.kind === 'copy' ? holding.fill === null : holding.kind === 'home' || holding.kind === 'remote';
}
