import { type ChangeRequest, ChangeRequests, Protections, RequestState, View } from '@env-cli/wire';

import { outcomeOf, textOf } from './guarded-api.ts';
import type { ProtectedApi } from './protected-api.ts';

/** What a test knows about a request. */
export interface KnownRequest {
  /** The name of a person, or the id of a token. */
  readonly credential: string;
  /** The approvals that it needs. */
  readonly needed: number;
  readonly approvers: Set<string>;
  /** The values after the change, by environment and variable, as the last approver saw them. */
  reviewed?: readonly (readonly [string, string, string | undefined])[];
  wasOutdated?: boolean;
  /** The request after the last run of the worker. */
  announced?: ChangeRequest;
}

/** Each secret of a test has this form, and is used once. */
const secretsIn = (response: unknown): string[] => textOf(response).match(/v\d+x/g) ?? [];

const isOpen = ({ state }: ChangeRequest): boolean => state <= RequestState.OUTDATED;

/** Checks the promises of change requests after each call of a sequence. `dan` can reveal only `app/dev`, and `vic` nothing. */
export class RequestPromises {
  readonly violations = new Set<string>();
  readonly requests = new Map<bigint, KnownRequest>();
  /** The people without rights, and the deleted tokens. */
  readonly ended = new Set<string>();
  /** The secrets that `app/dev` has had, or that a write has named for it. */
  readonly knownToDan = new Set<string>();
  readonly redacted = new Set<string>();
  /** The states that requests have reached. */
  readonly states = new Set<RequestState>();
  readonly #applied = new Set<bigint>();
  readonly #app: ProtectedApi;

  constructor(app: ProtectedApi) {
    this.#app = app;
  }

  /** `hasWorked` says that the worker has just run. */
  async check(hasWorked: boolean): Promise<void> {
    const app = this.#app;
    for (const value of secretsIn(await app.get('app/dev'))) this.knownToDan.add(value);
    const { requests } = await app.api.calls.call(ChangeRequests.method.list, { closed: true }, 'root');
    for (const request of requests) {
      const known = this.requests.get(request.number)!;
      this.states.add(request.state);
      this.#checkState(request, known, hasWorked);
      if (isOpen(request)) await this.#checkReaders(request.number);
      if (request.state === RequestState.APPLIED && !this.#applied.has(request.number)) await this.#checkRun(request, known);
    }
    const present = await app.get('app/prod').catch(() => null);
    if (secretsIn(present).some((value) => this.redacted.has(value))) this.violations.add('a redacted value has returned');
    if (present === null) await this.#checkMove();
  }

  #checkState(request: ChangeRequest, known: KnownRequest, hasWorked: boolean): void {
    const { state, version } = request;
    const canRun = [RequestState.WAITING, RequestState.APPROVED, RequestState.APPLIED].some((each) => each === state);
    if (known.wasOutdated && canRun) this.violations.add('an outdated request has come back');
    known.wasOutdated ||= state === RequestState.OUTDATED;
    if (state === RequestState.APPROVED && this.#lacksApprovals(known)) this.violations.add('a void approval counts');
    if (!hasWorked) return;
    if (known.announced?.version === version && known.announced.state !== state)
      this.violations.add('a new state was not announced');
    known.announced = request;
  }

  #lacksApprovals({ approvers, needed }: KnownRequest): boolean {
    return [...approvers].filter((name) => !this.ended.has(name)).length < needed;
  }

  async #checkReaders(number: bigint): Promise<void> {
    const app = this.#app;
    const shownTo = async (reader: string): Promise<string[]> => secretsIn(await app.show(reader, number, View.FULL));
    if ((await shownTo('lea')).some((value) => this.redacted.has(value))) this.violations.add('a request shows a redacted value');
    // While its link grant is in force, `app/dev` gets each new value of `app/db`.
    const hidden = app.frozen.includes('app/dev') ? (await shownTo('dan')).filter((value) => !this.knownToDan.has(value)) : [];
    if (hidden.length + (await shownTo('vic')).length > 0) this.violations.add('a request shows a secret without reveal');
  }

  async #checkRun({ number, revision }: ChangeRequest, known: KnownRequest): Promise<void> {
    this.#applied.add(number);
    if (this.ended.has(known.credential)) this.violations.add('a request ran after the end of its credential');
    if (this.#lacksApprovals(known)) this.violations.add('a request ran without its approvals');
    for (const [environment, name, value] of revision === 0n ? [] : (known.reviewed ?? []))
      if ((await this.#app.values(environment, revision))[name] !== value)
        this.violations.add('a request did not do what its review showed');
  }

  async #checkMove(): Promise<void> {
    if ((await outcomeOf(this.#app.get('app/live'))) !== 'ok') return;
    const { protections } = await this.#app.api.calls.call(Protections.method.list, { environment: 'app/live' }, 'root');
    if (protections.length === 0) this.violations.add('a move has ended a protection');
  }
}
