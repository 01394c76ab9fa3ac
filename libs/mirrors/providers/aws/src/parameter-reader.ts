import {
  DescribeParametersCommand,
  GetParametersByPathCommand,
  GetParametersCommand,
  ListTagsForResourceCommand,
  type Parameter,
  type ParameterMetadata,
  type ParameterStringFilter,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import { type ReadCalls, TargetError } from '@env-cli/outbox';
import { batchesOf } from '@env-cli/provider-common';

import { nameOfError, refusalOf } from './failure.ts';
import { readCall } from './sdk-call.ts';
import { type FoundTags, type Tag, writtenTag } from './stamp-tags.ts';

/** Maximum number of names in GetParameters and DeleteParameters, and of parameters in a page by path. */
export const batchMax = 10;
/** Maximum number of parameters in a page of DescribeParameters, and of values in one of its filters. */
const describedMax = 50;

/** With a `refusal`, the parameter could not be decrypted, and has no value. */
export type FoundParameter = Parameter & { readonly refusal?: TargetError };

/** One parameter, or those in a folder. The name of a folder ends with `/`. */
export type Selection = { readonly key: string } | { readonly folder: string; readonly isRecursive: boolean };

/** The reads of one operation on Parameter Store. */
export class ParameterReader {
  readonly #client: SSMClient;
  readonly #calls: ReadCalls;

  constructor(client: SSMClient, calls: ReadCalls) {
    this.#client = client;
    this.#calls = calls;
  }

  /** AWS refuses a whole page if it cannot decrypt one parameter. The list is then read again without decryption, to find that parameter. */
  async *withValues(selection: Selection): AsyncGenerator<FoundParameter> {
    const seen = new Set<string>();
    try {
      for await (const page of this.#pages(selection, true)) {
        for (const { Name } of page) seen.add(Name!);
        yield* page;
      }
    } catch (error) {
      refusalOf(error);
      for await (const page of this.#pages(selection, false)) yield* this.decrypted(page.filter(({ Name }) => !seen.has(Name!)));
    }
  }

  async *withoutValues(selection: Selection): AsyncGenerator<FoundParameter> {
    for await (const page of this.#pages(selection, false)) yield* page;
  }

  /** The parameters that exist, of at most {@link batchMax} names. */
  async named(Names: string[], { isDecrypted = false } = {}): Promise<Parameter[]> {
    const response = await readCall('read', this.#calls, `reading ${Names[0]}`, (abortSignal) =>
      this.#client.send(new GetParametersCommand({ Names, WithDecryption: isDecrypted }), { abortSignal }),
    );
    return response.Parameters ?? [];
  }

  /** Null: the parameter does not exist. */
  tags(key: string): Promise<FoundTags | null> {
    return readCall('tags', this.#calls, `reading the tags of ${key}`, async (abortSignal) => {
      try {
        const command = new ListTagsForResourceCommand({ ResourceType: 'Parameter', ResourceId: key });
        return (await this.#client.send(command, { abortSignal })).TagList ?? [];
      } catch (error) {
        if (nameOfError(error) === 'InvalidResourceId') return null;
        throw error;
      }
    });
  }

  /**
   * Reads the tags of selected parameters. If AWS refuses that for a parameter without a stamp, the result is the refusal. For a parameter with a
   * stamp it is thrown, because a mirror must not overlook its own parameters.
   */
  tagsIn(selection: Selection): (key: string) => Promise<FoundTags | TargetError | null> {
    let stamped: Promise<ReadonlySet<string>> | undefined;
    return async (key) => {
      const tags = await this.tags(key).catch(refusalOf);
      if (!(tags instanceof TargetError)) return tags;
      stamped ??= this.namesWithTags(selection, [writtenTag]);
      if ((await stamped).has(key)) throw tags;
      return tags;
    };
  }

  async namesWithTags(selection: Selection, tags: readonly Tag[]): Promise<ReadonlySet<string>> {
    const names = new Set<string>();
    for await (const { Name } of this.withTags(selection, tags)) names.add(Name!);
    return names;
  }

  /** The KMS keys of the selected parameters by name. */
  async keyIds(selection: Selection): Promise<ReadonlyMap<string, string | undefined>> {
    const ids = new Map<string, string | undefined>();
    for await (const { Name, KeyId } of this.withTags(selection, [])) ids.set(Name!, KeyId);
    return ids;
  }

  /** The settings of the selected parameters that have all of these tags. */
  withTags(selection: Selection, tags: readonly Tag[]): AsyncGenerator<ParameterMetadata> {
    const filters: ParameterStringFilter[] = tags.map(({ Key, Value }) => ({
      Key: `tag:${Key}`,
      Option: 'Equals',
      Values: [Value],
    }));
    const place = 'key' in selection ? selection.key : selection.folder;
    if ('key' in selection) filters.push({ Key: 'Name', Option: 'Equals', Values: [place] });
    else if (place !== '/')
      filters.push({ Key: 'Path', Option: selection.isRecursive ? 'Recursive' : 'OneLevel', Values: [place.slice(0, -1)] });
    return this.#described(`listing ${place}`, filters);
  }

  /** The KMS key, tier, description and allowed pattern of parameters. This call has the lowest quota, so ask for all keys at once. */
  async settings(keys: readonly string[]): Promise<ReadonlyMap<string, ParameterMetadata>> {
    const found = new Map<string, ParameterMetadata>();
    for (const Values of batchesOf(keys, describedMax)) {
      const described = this.#described(`reading the settings of ${Values[0]}`, [{ Key: 'Name', Option: 'Equals', Values }]);
      for await (const settings of described) {
        found.set(settings.Name!, settings);
        // AWS can continue with empty pages.
        if (Values.every((key) => found.has(key))) break;
      }
    }
    return found;
  }

  /** Reads at most {@link batchMax} listed parameters again, with their values. */
  async *decrypted(page: readonly Parameter[]): AsyncGenerator<FoundParameter> {
    if (page.length === 0) return;
    const names = page.map(({ Name }) => Name!);
    const result = await this.named(names, { isDecrypted: true }).catch(refusalOf);
    if (!(result instanceof TargetError)) yield* result;
    else if (page.length === 1) yield { ...page[0], Value: undefined, refusal: result };
    else for (const parameter of page) yield* this.decrypted([parameter]);
  }

  async *#pages(selection: Selection, isDecrypted: boolean): AsyncGenerator<readonly Parameter[]> {
    if ('key' in selection) {
      yield await this.named([selection.key], { isDecrypted });
      return;
    }
    const { folder, isRecursive } = selection;
    let NextToken: string | undefined;
    do {
      const command = new GetParametersByPathCommand({
        Path: folder === '/' ? folder : folder.slice(0, -1),
        Recursive: isRecursive,
        WithDecryption: isDecrypted,
        MaxResults: batchMax,
        NextToken,
      });
      const page = await readCall('read', this.#calls, `reading ${folder}`, (abortSignal) =>
        this.#client.send(command, { abortSignal }),
      );
      yield page.Parameters ?? [];
      NextToken = page.NextToken;
    } while (NextToken !== undefined && NextToken !== '');
  }

  async *#described(doing: string, ParameterFilters: ParameterStringFilter[]): AsyncGenerator<ParameterMetadata> {
    let NextToken: string | undefined;
    do {
      const command = new DescribeParametersCommand({ ParameterFilters, MaxResults: describedMax, NextToken });
      const page = await readCall('describe', this.#calls, doing, (abortSignal) => this.#client.send(command, { abortSignal }));
      yield* page.Parameters ?? [];
      NextToken = page.NextToken;
    } while (NextToken !== undefined && NextToken !== '');
  }
}
