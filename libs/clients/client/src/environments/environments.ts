import { create, toBinary } from '@bufbuild/protobuf';
import {
  anyHome,
  type BatchGetRequest,
  BatchGetRequestSchema,
  CompareSecretsRequestSchema,
  DiffRequestSchema,
  Environments as Service,
  GetRequestSchema,
  HistoryRequestSchema,
  ListRequestSchema,
  NamespacesRequestSchema,
  SealingKeyRequestSchema,
  WatchStartSchema,
} from '@env-cli/wire';

import { wireReadOptions, type Calls, type ReadAttempt } from '../calls/calls.ts';
import { exactHeaders, headerOf, type Header } from '../calls/header.ts';
import { Listing } from '../calls/listing.ts';
import { wireViews, type CallOptions, type ReadOptions, type WriteOptions } from '../calls/options.ts';
import { numberOf, wireNumber } from '../encoding/numbers.ts';
import { decodeBatchGet, decodeGet } from '../encoding/read-results.ts';
import { EnvCliError } from '../errors/error.ts';
import { Watch, watchLimitsDefault, type WatchTransport } from '../watch/watch.ts';
import { unwritten } from './adapted-writes.ts';
import { changeOf, variableChangeOf, type Change } from './change.ts';
import type {
  BatchGetAnswer,
  CreateOptions,
  DiffAnswer,
  DiffOptions,
  GetAnswer,
  HistoryOptions,
  HistoryPage,
  ListOptions,
  ListPage,
  ReplaceOptions,
  SetOptions,
  WatchRequest,
  WriteAnswer,
  WriteOneOptions,
} from './environment-calls.ts';
import { environmentOf, type Environment } from './environment.ts';
import { type FolderDeletion, planFolderDeletion } from './folder-deletion.ts';
import { lagProperty } from './lag.ts';
import type { Condition, Operation, Updates } from './operation.ts';
import type { MineOption } from './personal-values.ts';
import { type CompareSecretsAnswer, type SealingKeyOptions, type SecretCandidates, secretComparisonOf } from './sealing.ts';
import type { Writes } from './writes.ts';
import { redact, type RedactAnswer, type RedactOptions } from './redaction.ts';
import { planUndo, type UndoOptions, type UndoPlan } from './undo.ts';

/** Maximum number of names in a `BatchGetRequest`. */
const batchNamesMax = 1000;

/** Reads, writes and watches environments. Every method rejects only with {@link EnvCliError}. */
export class Environments {
  readonly #calls: Calls;
  readonly #watches: WatchTransport;
  readonly #writes: Writes;

  /** @internal */
  constructor(calls: Calls, watches: WatchTransport, writes: Writes) {
    this.#writes = writes;
    this.#calls = calls;
    this.#watches = watches;
  }

  /** Reads one environment, or some of its variables. Rejects with ENVIRONMENT_NOT_FOUND if it does not exist. */
  async get(
    name: string,
    options: ReadOptions &
      MineOption & {
        readonly variables?: readonly string[];
        /** Called when a member refuses the read for now, for example with HOME_UNREACHED. The client repeats the read. */
        readonly onRetry?: (refusal: EnvCliError) => void;
      } = {},
  ): Promise<GetAnswer> {
    const { variables = [], onRetry } = options;
    const bounds = onRetry === undefined ? this.#calls.bounds(options) : { ...this.#calls.bounds(options), onRetry };
    return await this.#calls.read(options, async (read) => {
      const namespace = this.#calls.namespace(options);
      const request = create(GetRequestSchema, {
        namespace,
        name,
        options: wireReadOptions(read.options),
        variables: [...variables],
        mine: options.mine ?? false,
      });
      const { header, isAlone, response } = await this.#calls.pipelined(
        'get',
        toBinary(GetRequestSchema, request),
        bounds,
        read.began,
      );
      const { home } = read.options;
      const { environment, lag } = decodeGet(response);
      const answer = { header: headerOf(header, home), environment: home === undefined ? environment : { ...environment, home } };
      if (isAlone) exactHeaders.add(answer.header);
      return { ...answer, ...lagProperty(lag) };
    });
  }

  /** Reads any number of environments from one state. For a spread placement, each region contributes its own state. */
  async batchGet(names: readonly string[], options: ReadOptions & MineOption = {}): Promise<BatchGetAnswer> {
    if (names.length > batchNamesMax) return await this.#batchGetInParts(names, options);
    const bounds = this.#calls.bounds(options);
    const whole = await this.#calls.read(options, async (read) => {
      if (read.options.home === anyHome) return await this.#readParts(names, { ...options, home: anyHome });
      const request = toBinary(BatchGetRequestSchema, this.#batchRequest(names, options, read));
      const { header, response } = await this.#calls.pipelined('batchGet', request, bounds, read.began);
      const { environments, missing, remaining, mixed, lag } = decodeBatchGet(response);
      if (remaining.length > 0) return null;
      return {
        header: headerOf(header, read.options.home),
        environments,
        missing,
        ...(mixed && { mixed }),
        ...lagProperty(lag),
      };
    });
    return whole ?? (await this.#batchGetInParts(names, options));
  }

  #batchRequest(names: readonly string[], options: CallOptions & MineOption, read: ReadAttempt): BatchGetRequest {
    const namespace = this.#calls.namespace(options);
    return create(BatchGetRequestSchema, {
      namespace,
      names: [...names],
      options: wireReadOptions(read.options),
      mine: options.mine ?? false,
    });
  }

  async #batchGetInParts(names: readonly string[], options: ReadOptions): Promise<BatchGetAnswer> {
    try {
      return await this.#readParts(names, options);
    } catch (error) {
      if ((error as EnvCliError).offeredHome !== anyHome || !maySpan(options)) throw error;
      return await this.#readParts(names, { ...options, home: anyHome });
    }
  }

  /** Reads the names in several requests. Within one region, all of them read the revision of the first response. */
  async #readParts(names: readonly string[], options: ReadOptions): Promise<BatchGetAnswer> {
    const bounds = this.#calls.bounds(options);
    const home = options.home === anyHome ? anyHome : undefined;
    // The header does not name the revision of the home, which the later requests would need.
    if (typeof options.home === 'string' && home === undefined)
      throw new EnvCliError({
        reason: 'INVALID_FIELD',
        message: 'with `home`, a batch must fit into one response. Read fewer names',
      });
    const environments: Environment[] = [];
    const missing: string[] = [];
    let first: Header | null = null;
    let mixed = false;
    let lagging: Pick<BatchGetAnswer, 'lag'> = {};
    let rest = [...names];
    while (rest.length > 0) {
      const part = rest.slice(0, batchNamesMax);
      const at: ReadOptions =
        first === null || home !== undefined
          ? options
          : { ...options, revision: options.revision ?? first.revision, token: first.token };
      const response = await this.#calls.read({ ...at, home: home ?? false }, (read) => {
        const request = this.#batchRequest(part, options, read);
        return this.#calls.unary(Service.method.batchGet, request, bounds, { repeatable: 'repeatable', began: read.began });
      });
      if (first === null || home !== undefined) first = headerOf(response.header, home);
      environments.push(...response.environments.map(environmentOf));
      mixed ||= response.mixed;
      const { lag } = lagProperty(response.lag);
      if (lag !== undefined && lag.ageMs >= (lagging.lag?.ageMs ?? 0)) lagging = { lag };
      missing.push(...response.missing);
      if (response.remaining.length >= part.length) {
        const message = 'the response to a batch of names contains none of them';
        throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message });
      }
      rest = [...response.remaining, ...rest.slice(batchNamesMax)];
    }
    return { header: first ?? headerOf(undefined), environments, missing, ...(mixed && { mixed }), ...lagging };
  }

  /** Lists environments by name. All pages have the same revision, unless the list spans regions. */
  list(options: ListOptions = {}): Listing<Environment, ListPage> {
    const { prefix = '', selector = '', pageSize = 0, namesOnly = false, variable = '', delimiter = '' } = options;
    return new Listing(() =>
      this.#calls.pages(
        options,
        async (pageToken, read) => {
          const namespace = this.#calls.namespace(options);
          const request = create(ListRequestSchema, {
            namespace,
            prefix,
            selector,
            pageSize,
            namesOnly,
            countVariables: options.countVariables ?? false,
            variable,
            delimiter,
            deleted: options.deleted ?? false,
            namePart: options.namePart ?? '',
            variablePart: options.variablePart ?? '',
            pageToken,
            options: wireReadOptions(read.options),
          });
          const how = { repeatable: 'repeatable', began: read.began } as const;
          const response = await this.#calls.unary(Service.method.list, request, this.#calls.bounds(options), how);
          if (response.canSpan && pageToken === '' && maySpan(options)) throw spanOffer();
          return {
            header: headerOf(response.header, read.options.home),
            items: response.environments.map(environmentOf),
            nextPageToken: response.nextPageToken,
            revision: numberOf(response.listRevision),
            ...(response.absentPrefixes.length > 0 && { absentPrefixes: response.absentPrefixes }),
            ...(response.mixed && { mixed: true as const }),
            ...(delimiter !== '' && { folders: response.folders }),
          };
        },
        hasNoCopy,
      ),
    );
  }

  /** Lists the namespaces that contain an environment which the caller may list. */
  namespaces(options: Omit<ReadOptions, 'revision' | 'view' | 'home'> = {}): Listing<string> {
    return new Listing(() =>
      this.#calls.pages(options, async (pageToken, read) => {
        const request = create(NamespacesRequestSchema, { pageToken, options: wireReadOptions(read.options) });
        const how = { repeatable: 'repeatable', began: read.began } as const;
        const { names, nextPageToken } = await this.#calls.unary(
          Service.method.namespaces,
          request,
          this.#calls.bounds(options),
          how,
        );
        return { items: names, nextPageToken };
      }),
    );
  }

  /** Lists the changes of one environment, newest first. With `revision`, only changes up to that revision. */
  history(name: string, options: HistoryOptions = {}): Listing<Change, HistoryPage> {
    const { pageSize = 0 } = options;
    return new Listing(() =>
      this.#calls.pages(options, async (pageToken, read) => {
        const namespace = this.#calls.namespace(options);
        const request = create(HistoryRequestSchema, {
          namespace,
          name,
          pageSize,
          pageToken,
          options: wireReadOptions(read.options),
        });
        const how = { repeatable: 'repeatable', began: read.began } as const;
        const response = await this.#calls.unary(Service.method.history, request, this.#calls.bounds(options), how);
        const { changes, nextPageToken, compacted } = response;
        return { header: headerOf(response.header, read.options.home), items: changes.map(changeOf), nextPageToken, compacted };
      }),
    );
  }

  /** Compares two revisions of an environment, or two environments. */
  async diff(name: string, options: DiffOptions = {}): Promise<DiffAnswer> {
    const { revision = 0, otherName = '', otherRevision = 0, ...others } = options;
    const bounds = this.#calls.bounds(options);
    const namesRevision = revision !== 0 || otherRevision !== 0;
    return await this.#calls.read(namesRevision ? { ...others, home: others.home ?? false } : others, async (read) => {
      const request = create(DiffRequestSchema, {
        namespace: this.#calls.namespace(options),
        name,
        revision: wireNumber(revision, 'revision'),
        otherName,
        otherRevision: wireNumber(otherRevision, 'otherRevision'),
        options: wireReadOptions(read.options),
      });
      const how = { repeatable: 'repeatable', began: read.began } as const;
      const response = await this.#calls.unary(Service.method.diff, request, bounds, how);
      return {
        header: headerOf(response.header, read.options.home),
        variables: response.variables.map(variableChangeOf),
        labelsBefore: { ...response.labelsBefore },
        labelsAfter: { ...response.labelsAfter },
        leftExists: response.leftExists,
        rightExists: response.rightExists,
      };
    });
  }

  /**
   * Changes one or more environments of a namespace in one revision, completely or not at all.
   *
   * The write is executed once, even if the client has to send it several times. If no response arrives before the timeout, the
   * call rejects with OUTCOME_UNKNOWN, and the write is not sent again.
   */
  write(
    request: { readonly operations: readonly Operation[]; readonly conditions?: readonly Condition[] },
    options: WriteOptions = {},
  ): Promise<WriteAnswer> {
    return this.#writes.write(request, options);
  }

  /** Sets variables and keeps the others. */
  set(name: string, variables: Updates, options: SetOptions = {}): Promise<WriteAnswer> {
    const { createIfAbsent = false } = options;
    return this.#writes.one({ kind: 'set', environment: name, variables, createIfAbsent }, options);
  }

  /** Removes own variables. Unknown names are ignored. Rejects with INHERITED for an inherited one. */
  unset(name: string, names: readonly string[], options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'unset', environment: name, names }, options);
  }

  /** Replaces all own variables. Rejects with DEFINITION_REQUIRED if the environment has parents or templates, unless `definition` is set. */
  replace(name: string, variables: Updates, options: ReplaceOptions = {}): Promise<WriteAnswer> {
    const { createIfAbsent = false, definition = false } = options;
    return this.#writes.one({ kind: 'replace', environment: name, variables, createIfAbsent, definition }, options);
  }

  /** Creates an environment. Rejects with ENVIRONMENT_EXISTS if it exists, unless `ifAbsent` is set. */
  create(name: string, options: CreateOptions = {}): Promise<WriteAnswer> {
    const { variables = {}, labels = {}, description = '', parents = [], deleteAfter: end } = options;
    const operations: Operation[] = [{ kind: 'create', environment: name, variables, labels, description }];
    if (parents.length > 0) operations.push({ kind: 'set-parents', environment: name, parents });
    if (end !== undefined) operations.push({ kind: 'delete-after', environment: name, end });
    return this.#writes.write({ operations }, options);
  }

  /** Lets the cluster delete an environment after so many milliseconds, or at a time, if the caller may still delete it then. Null cancels that. */
  deleteAfter(name: string, end: number | Date | null, options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'delete-after', environment: name, end }, options);
  }

  /**
   * Deletes the environments that the caller can list in a folder, such as `pr/412/`, in one write. It rejects with CONDITION_FAILED if one
   * of them changes meanwhile, and with TOO_LARGE if one write cannot hold them. One that is created meanwhile stays.
   * `deleted` is empty after a dry run or a request.
   */
  async deleteFolder(folder: string, options: WriteOptions = {}): Promise<WriteAnswer & { readonly deleted: readonly string[] }> {
    const { header, names, write, home } = await this.planFolderDeletion(folder, options);
    if (names.length === 0) return { header, revision: header.revision, changed: false, ...unwritten, deleted: [] };
    const answer = await this.#writes.write(write, { ...options, home });
    return { ...answer, deleted: answer.changed && answer.preview === undefined ? names : [] };
  }

  /** Returns the write of `deleteFolder`, for a confirmation. Send it with its `home`. Changes nothing. */
  planFolderDeletion(folder: string, options: CallOptions = {}): Promise<FolderDeletion> {
    return planFolderDeletion(folder, () =>
      this.list({ ...options, prefix: folder, namesOnly: true, pageSize: 1_000, consistency: 'strong' }).pages(),
    );
  }

  /** Deletes an environment. Its history stays available until it is compacted. */
  delete(name: string, options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'delete', environment: name }, options);
  }

  /** Returns the public key for `seal`. It stays valid for the lifetime of the cluster. */
  async sealingKey(options: SealingKeyOptions = {}): Promise<{ readonly header: Header; readonly publicKey: string }> {
    const request = create(SealingKeyRequestSchema, { first: options.first ?? false });
    const response = await this.#calls.unary(Service.method.sealingKey, request, this.#calls.bounds(options), {
      repeatable: 'repeatable',
      began: null,
    });
    return { header: headerOf(response.header), publicKey: response.publicKey };
  }

  /** Plans the write that reverses the changes of one principal in a period. Changes nothing, and returns no value. */
  planUndo(principal: string, options: UndoOptions): Promise<UndoPlan> {
    return planUndo(this.#calls, principal, options);
  }

  /** Compares values with the newest secrets of an environment, and checks that sealed values open. No secret is returned. */
  async compareSecrets(name: string, candidates: SecretCandidates, options: CallOptions = {}): Promise<CompareSecretsAnswer> {
    const request = create(CompareSecretsRequestSchema, {
      namespace: this.#calls.namespace(options),
      name,
      candidates: Object.entries(candidates).map(([variable, given]) => ({
        name: variable,
        content:
          'sealed' in given ? { case: 'sealed' as const, value: given.sealed } : { case: 'value' as const, value: given.value },
      })),
    });
    const response = await this.#calls.unary(Service.method.compareSecrets, request, this.#calls.bounds(options), {
      repeatable: 'repeatable',
      began: null,
    });
    return { header: headerOf(response.header), results: response.results.map(secretComparisonOf) };
  }

  /**
   * Hides the earlier values of a variable for ever, also in dependents. Needs the right `administer`. Rejects with
   * NOTHING_TO_REDACT or REDACTION_BLOCKED.
   */
  async redact(name: string, variable: string, options: RedactOptions = {}): Promise<RedactAnswer> {
    return await redact(this.#calls, name, variable, options);
  }

  /** Watches the changes of one environment, of a prefix or of a selector. See {@link Watch}. */
  watch(request: WatchRequest = {}): Watch {
    const { name, prefix = '', selector = '', startRevision = 0, resumeToken = '', view = 'masked', progress = false } = request;
    if (name !== undefined && prefix !== '') {
      throw new EnvCliError({ reason: 'INVALID_FIELD', message: 'a watch accepts `name` or `prefix`, not both' });
    }
    const scope = create(WatchStartSchema, {
      namespace: this.#calls.namespace(request),
      scope: name === undefined ? { case: 'prefix', value: prefix } : { case: 'name', value: name },
      selector,
      startRevision: wireNumber(startRevision, 'startRevision'),
      resumeToken,
      view: wireViews[view],
      namesOnly: request.namesOnly ?? false,
    });
    const { signal, timeoutMs: beginTimeoutMs = this.#calls.defaults.timeoutMs, onInterrupted, onResumed } = request;
    const limits = watchLimitsDefault;
    return new Watch(this.#watches, {
      scope,
      signal,
      progress,
      limits,
      beginTimeoutMs,
      onInterrupted,
      onResumed,
      staysLocal: request.home === false,
    });
  }
}

/** A watch of a delayed copy that starts at the revision of a list of the home would miss changes. */
function hasNoCopy({ details }: EnvCliError): boolean {
  return details.metadata['copy'] === 'none';
}

function maySpan({ home, revision = 0 }: ReadOptions): boolean {
  return home === undefined && revision === 0;
}

/** Lets a read begin again over several regions, as after such a refusal of the member. */
function spanOffer(): EnvCliError {
  const metadata = { home: anyHome, copy: 'none', forwards: 'true' };
  return new EnvCliError({
    reason: 'NOT_HOME',
    message: 'the list spans regions',
    details: { metadata, violations: [], preconditions: [], retryAfterMs: null },
  });
}
