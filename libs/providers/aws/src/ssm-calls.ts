import {
  AddTagsToResourceCommand,
  DeleteParametersCommand,
  DescribeParametersCommand,
  GetParametersByPathCommand,
  GetParametersCommand,
  ListTagsForResourceCommand,
  type Parameter,
  type ParameterStringFilter,
  PutParameterCommand,
} from '@aws-sdk/client-ssm';
import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  batchesOf,
  changedMeanwhile,
  forEachConcurrently,
  stampOfValue,
  type StepOf,
  stepResults,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';
import type { AwsClients } from './clients.ts';
import { nameOfError } from './failure.ts';
import { standardBytesMax } from './preflight.ts';
import { readCall, writeCall } from './sdk-call.ts';
import { type FoundTags, readTags, type Tag, tagNames, tagsOf } from './stamp-tags.ts';

/** Maximum number of names in GetParameters and DeleteParameters, and of parameters in a page by path. */
const batchMax = 10;
/** Number of names in a page of DescribeParameters. */
const describePage = 50;
/** AWS: "wait for at least 30 seconds to create a parameter with the same name" after a deletion. */
const recreateWaitMs = 30_000;
/** Marks a parameter of the advanced tier. AWS rejects the standard tier for such a parameter. */
const tierTag = 'env-cli:tier';

/** The parameters of one account and region below a prefix. */
export class SsmCalls implements StoreCalls {
  readonly #target: AwsTarget;
  readonly #context: ProviderContext;
  readonly #clients: AwsClients;
  /** Known parameters of the advanced tier. */
  readonly #advanced = new Set<string>();

  constructor(target: AwsTarget, context: ProviderContext, clients: AwsClients) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    // Values are read before tags, because writers change the tags first. The tags are therefore never older than the value.
    const found = await this.#parametersOf(environment, keys, calls);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...found.values()], async (parameter) => {
      const key = parameter.Name!;
      const tags = await this.#tags(key, calls);
      if (tags === null) {
        if (keys.includes(key)) throw changedMeanwhile(key);
        return;
      }
      const { stamps } = readTags(tags);
      const newest = stamps.at(-1);
      const ours = isOwnFor(newest, this.#context.owner, environment);
      if (!ours && !keys.includes(key)) return;
      if (tags.some(({ Key, Value }) => Key === tierTag && Value === 'Advanced')) this.#advanced.add(key);
      observed.push({ key, stamps, landed: true, valueHash: this.#hashOf(parameter), version: String(parameter.Version) });
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const deletions = steps.filter((step) => step.kind === 'delete');
    const others = steps.filter((step) => step.kind !== 'delete');
    const results = await stepResults(others, (step) =>
      step.kind === 'write' ? this.#write(step, calls) : this.#mark(step, calls),
    );
    for (const batch of batchesOf(deletions, batchMax)) results.push(...(await this.#delete(batch, calls)));
    return results;
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const parameter = (await this.#byName([key], calls)).get(key);
    if (parameter === undefined || String(parameter.Version) !== found.version) throw changedMeanwhile(key);
    return variablesOf(this.#target, variables, bytesOf(parameter));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const names of this.#markedNames(calls)) count += names.length;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const names of this.#markedNames(calls)) {
      for (const name of names) {
        const environment = this.#target.names.environmentOf(name);
        if (environment === null || seen.has(environment)) continue;
        seen.add(environment);
        yield environment;
      }
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    for await (const parameter of this.#allParameters(environment, withValues, calls)) {
      const key = parameter.Name!;
      yield {
        key,
        environment: this.#target.names.environmentOf(key),
        changedMs: parameter.LastModifiedDate?.getTime() ?? null,
        secret: parameter.Type === 'SecureString',
        ...storedValueOf(this.#target, key, withValues ? bytesOf(parameter) : null),
        stamps: async () => readTags((await this.#tags(key, calls)) ?? []).stamps,
      };
    }
  }

  async close(): Promise<void> {
    this.#clients.close();
  }

  /** The parameters of one environment, or all below the prefix. */
  async *#allParameters(environment: string | null, withValues: boolean, calls: ReadCalls): AsyncGenerator<Parameter> {
    const { names, prefix } = this.#target;
    const folder = environment === null ? prefix : names.folder(environment);
    if (folder === null) {
      yield* (await this.#byName([names.key(environment!, '')], calls)).values();
      return;
    }
    const place = { folder, isRecursive: environment === null, isDecrypted: withValues };
    for await (const page of this.#parametersBelow(place, calls)) yield* page;
  }

  async #parametersOf(environment: string, keys: readonly string[], calls: ReadCalls): Promise<Map<string, Parameter>> {
    const folder = this.#target.names.folder(environment);
    if (folder === null) return this.#byName(keys.length === 0 ? [this.#target.names.key(environment, '')] : keys, calls);
    const found = new Map<string, Parameter>();
    for await (const page of this.#parametersBelow({ folder, isRecursive: false, isDecrypted: true }, calls)) {
      for (const parameter of page) found.set(parameter.Name!, parameter);
    }
    return found;
  }

  /** The parameters below a folder, in pages. */
  async *#parametersBelow(
    {
      folder,
      isRecursive,
      isDecrypted,
    }: { readonly folder: string; readonly isRecursive: boolean; readonly isDecrypted: boolean },
    calls: ReadCalls,
  ): AsyncGenerator<readonly Parameter[]> {
    let token: string | undefined;
    do {
      const page = await readCall('read', calls, `reading ${folder}`, (abortSignal) =>
        this.#clients.ssm.send(
          new GetParametersByPathCommand({
            Path: folder === '/' ? folder : folder.slice(0, -1),
            Recursive: isRecursive,
            WithDecryption: isDecrypted,
            MaxResults: batchMax,
            ...(token === undefined ? {} : { NextToken: token }),
          }),
          { abortSignal },
        ),
      );
      yield page.Parameters ?? [];
      token = page.NextToken;
    } while (token !== undefined && token !== '');
  }

  async #byName(keys: readonly string[], calls: ReadCalls): Promise<Map<string, Parameter>> {
    const found = new Map<string, Parameter>();
    for (const Names of batchesOf(keys, batchMax)) {
      const response = await readCall('read', calls, `reading ${Names[0]}`, (abortSignal) =>
        this.#clients.ssm.send(new GetParametersCommand({ Names, WithDecryption: true }), { abortSignal }),
      );
      for (const parameter of response.Parameters ?? []) found.set(parameter.Name!, parameter);
    }
    return found;
  }

  /** Null: the parameter does not exist. */
  async #tags(key: string, calls: ReadCalls): Promise<FoundTags | null> {
    return readCall('tags', calls, `reading the tags of ${key}`, async (abortSignal) => {
      try {
        const command = new ListTagsForResourceCommand({ ResourceType: 'Parameter', ResourceId: key });
        return (await this.#clients.ssm.send(command, { abortSignal })).TagList ?? [];
      } catch (error) {
        if (nameOfError(error) === 'InvalidResourceId') return null;
        throw error;
      }
    });
  }

  /** Names with this mirror's stamp, in pages. */
  async *#markedNames(calls: ReadCalls): AsyncGenerator<readonly string[]> {
    const { owner } = this.#context;
    const { prefix } = this.#target;
    const filters: ParameterStringFilter[] = [
      { Key: `tag:${tagNames.mirror}`, Option: 'Equals', Values: [owner.mirror] },
      { Key: `tag:${tagNames.cluster}`, Option: 'Equals', Values: [owner.clusterId] },
    ];
    if (prefix !== '/') filters.push({ Key: 'Path', Option: 'Recursive', Values: [prefix.slice(0, -1)] });
    let token: string | undefined;
    do {
      const page = await readCall('describe', calls, `listing ${prefix}`, (abortSignal) =>
        this.#clients.ssm.send(
          new DescribeParametersCommand({
            ParameterFilters: filters,
            MaxResults: describePage,
            ...(token === undefined ? {} : { NextToken: token }),
          }),
          { abortSignal },
        ),
      );
      yield (page.Parameters ?? []).map(({ Name }) => Name!);
      token = page.NextToken;
    } while (token !== undefined && token !== '');
  }

  async #write(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp, bytes, attributes } = step;
    const parameter = (await this.#byName([key], calls)).get(key);
    if (String(parameter?.Version ?? '') !== (found?.version ?? '')) throw changedMeanwhile(key);
    const tier = this.#tierOf(key, bytes);
    if (found === null) return this.#put(step, tier, [...tagsOf(stamp, null), ...tierTags(tier)], calls);
    if (parameter?.Type !== attributes) return this.#recreate(key, found, calls);
    await this.#addTags(key, [...tagsOf(stamp, stampOfValue(found)), ...tierTags(tier)], calls);
    return this.#put(step, tier, null, calls);
  }

  async #put(step: StepOf<'write'>, tier: 'Standard' | 'Advanced', tags: Tag[] | null, calls: WriteCalls): Promise<string> {
    const { key, bytes, attributes } = step;
    const command = new PutParameterCommand({
      Name: key,
      Value: decodeUtf8(bytes),
      Type: attributes === 'String' ? 'String' : 'SecureString',
      DataType: 'text',
      Tier: tier,
      Overwrite: tags === null,
      ...(tags === null ? {} : { Tags: tags }),
      ...(attributes === 'String' || this.#target.kmsKeyId === '' ? {} : { KeyId: this.#target.kmsKeyId }),
    });
    const response = await writeCall('write', calls, `writing ${key}`, async (abortSignal) => {
      try {
        return await this.#clients.ssm.send(command, { abortSignal });
      } catch (error) {
        if (tier === 'Advanced' || !isDowngrade(error)) throw error;
        return null;
      }
    });
    if (response !== null) return String(response.Version ?? '');
    // Another program changed the parameter to the advanced tier, and AWS does not allow the way back.
    this.#advanced.add(key);
    return this.#put(step, 'Advanced', tags, calls);
  }

  /** Deletes a parameter whose type must change. AWS does not change types, and the name is free again after some time. */
  async #recreate(key: string, found: ObservedKey, calls: WriteCalls): Promise<never> {
    await this.#checkStamp(key, found, calls);
    await writeCall('write', calls, `deleting ${key}`, (abortSignal) =>
      this.#clients.ssm.send(new DeleteParametersCommand({ Names: [key] }), { abortSignal }),
    );
    throw new TargetError(
      'unavailable',
      `${key} was deleted because AWS cannot change its type. The mirror creates it again in ${recreateWaitMs / 1000} s`,
      recreateWaitMs,
    );
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp } = step;
    const parameter = (await this.#byName([key], calls)).get(key);
    if (String(parameter?.Version ?? '') !== found.version) throw changedMeanwhile(key);
    await this.#addTags(key, tagsOf(stamp, null), calls);
    return found.version;
  }

  async #delete(steps: readonly StepOf<'delete'>[], calls: WriteCalls): Promise<StepResult[]> {
    const deletable: string[] = [];
    let parameters: Map<string, Parameter>;
    try {
      parameters = await this.#byName(
        steps.map(({ key }) => key),
        calls,
      );
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      return steps.map(({ key }) => ({ key, failure: error.failure, version: '' }));
    }
    const checked = await stepResults(steps, async ({ key, found }) => {
      const parameter = parameters.get(key);
      // The parameter is already deleted.
      if (parameter === undefined) return '';
      if (String(parameter.Version) !== found.version) throw changedMeanwhile(key);
      await this.#checkStamp(key, found, calls);
      deletable.push(key);
      return '';
    });
    if (deletable.length === 0) return checked;
    try {
      await writeCall('write', calls, `deleting ${deletable[0]}`, (abortSignal) =>
        this.#clients.ssm.send(new DeleteParametersCommand({ Names: deletable }), { abortSignal }),
      );
      for (const key of deletable) this.#advanced.delete(key);
      return checked;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      return checked.map((result) => (deletable.includes(result.key) ? { ...result, failure: error.failure } : result));
    }
  }

  /**
   * Reads the stamp again before a deletion. Rejects as `conflict` if it has changed, because the mirror may delete only its own
   * parameters.
   */
  async #checkStamp(key: string, found: ObservedKey, calls: ReadCalls): Promise<void> {
    const newest = readTags((await this.#tags(key, calls)) ?? []).stamps.at(-1);
    if (newest === undefined || JSON.stringify(newest) !== JSON.stringify(found.stamps.at(-1))) throw changedMeanwhile(key);
  }

  async #addTags(key: string, Tags: Tag[], calls: WriteCalls): Promise<void> {
    await writeCall('mark', calls, `marking ${key}`, (abortSignal) =>
      this.#clients.ssm.send(new AddTagsToResourceCommand({ ResourceType: 'Parameter', ResourceId: key, Tags }), { abortSignal }),
    );
  }

  #tierOf(key: string, bytes: Uint8Array): 'Standard' | 'Advanced' {
    const isAdvanced =
      this.#target.optionValues['tier'] === 'advanced' || bytes.length > standardBytesMax || this.#advanced.has(key);
    return isAdvanced ? 'Advanced' : 'Standard';
  }

  #hashOf(parameter: Parameter): string {
    return contentHash(this.#context.hash, bytesOf(parameter), parameter.Type ?? '');
  }
}

function bytesOf(parameter: Parameter): Uint8Array {
  return encodeUtf8(parameter.Value ?? '');
}

function tierTags(tier: 'Standard' | 'Advanced'): Tag[] {
  return tier === 'Advanced' ? [{ Key: tierTag, Value: tier }] : [];
}

/** The only place that reads a message of AWS. The message is not passed on. */
function isDowngrade(error: unknown): boolean {
  return error instanceof Error && error.name === 'ValidationException' && /advanced-parameter tier/i.test(error.message);
}
