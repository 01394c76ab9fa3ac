import type { Parameter } from '@aws-sdk/client-ssm';
import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
import {
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  forEachConcurrently,
  type StoreCalls,
  storedValueOf,
  upkeepOption,
  variablesOf,
} from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';
import type { AwsClients } from './clients.ts';
import { refusalOf } from './failure.ts';
import { settingsOf } from './object-settings.ts';
import { managerInTags, obstacleOf, unreadableKey, unreadableProblem } from './obstacles.ts';
import { copySuffix, inPhase, ordinaryStepOf, originalOf, ParameterDowngrade } from './parameter-downgrade.ts';
import { billedParameters } from './parameter-billing.ts';
import { ParameterContents } from './parameter-contents.ts';
import { ParameterReader, type Selection } from './parameter-reader.ts';
import { ParameterWriter } from './parameter-writer.ts';
import { readTags, tagNames } from './stamp-tags.ts';

/** The parameters of one account and region below a prefix. */
export class SsmCalls implements StoreCalls {
  readonly #target: AwsTarget;
  readonly #context: ProviderContext;
  readonly #clients: AwsClients;
  readonly #contents: ParameterContents;

  constructor(target: AwsTarget, context: ProviderContext, clients: AwsClients) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#contents = new ParameterContents(target, context.hash);
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const reader = this.#reader(calls);
    const selection = this.#selectionOf(environment);
    // Values are read before tags, because writers change the tags first. The tags are therefore never older than the value.
    const found = await this.#contents.read(reader, environment, selection);
    if ('key' in selection && (await this.#mayHaveCopy(environment, found.size > 0))) {
      const copies = await reader.named([`${selection.key}${copySuffix}`], { isDecrypted: true }).catch(refusalOf);
      for (const copy of copies instanceof TargetError ? [] : copies) found.set(copy.Name!, this.#contents.of(copy));
    }
    const tagsOf = reader.tagsIn(selection);
    const observed: ObservedKey[] = [];
    const copies = new Map<string, ObservedKey>();
    const small: string[] = [];
    await forEachConcurrently([...found], async ([key, content]) => {
      const tags = await tagsOf(key);
      const stamps = tags === null || tags instanceof TargetError ? [] : readTags(tags).stamps;
      const ours = isOwnFor(stamps.at(-1), this.#context.owner, environment);
      if (!ours && !keys.includes(key)) return;
      if (tags === null) throw changedMeanwhile(key);
      if (tags instanceof TargetError) observed.push(unreadableKey(key, tags));
      else if (!(content instanceof TargetError)) {
        const original = ours ? originalOf(key, tags) : null;
        const each = { key: original ?? key, stamps, ...content.observed, ...managerInTags(tags) };
        if (original !== null) copies.set(original, each);
        else observed.push(each);
        if (this.#downgrades && ours && original === null && each.manager === undefined && content.isSmall) small.push(key);
      } else if (ours) throw content;
      else observed.push(unreadableKey(key, content));
    });
    const settings = await reader.settings(small);
    const withPhases = observed.map((each) => {
      const { Tier, Policies = [], LastModifiedDate } = settings.get(each.key) ?? {};
      if (copies.delete(each.key)) return inPhase(each, 'doubled');
      // A later write must not make a parameter disappear. Only advanced parameters can have policies.
      const isEarlier = (LastModifiedDate?.getTime() ?? 0) <= Number(this.#target.optionValues[upkeepOption] ?? Infinity);
      return Tier === 'Advanced' && Policies.length === 0 && isEarlier ? inPhase(each, 'due') : each;
    });
    return { keys: [...withPhases, ...[...copies.values()].map((copy) => inPhase(copy, 'missing'))] };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const { ssm } = this.#clients;
    const results = await new ParameterWriter(this.#target, ssm, calls).apply(
      steps.flatMap((step) => ordinaryStepOf(step) ?? []),
    );
    return [
      ...results,
      ...(await new ParameterDowngrade(ssm, calls).apply(steps.filter((step) => ordinaryStepOf(step) === null))),
    ];
  }

  /** A parameter has no time of creation, but its first version has one. AWS keeps the last 100 versions. */
  async wasCreated({ key }: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const versions = await this.#reader(calls)
      .named([`${key}:1`])
      .catch(refusalOf);
    const created = versions instanceof TargetError ? undefined : versions[0]?.LastModifiedDate;
    return created !== undefined && created.getTime() >= sinceMs;
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const [version, phase] = found.version.split(' ');
    const [parameter] = await this.#reader(calls).named([phase === 'missing' ? `${key}${copySuffix}` : key], {
      isDecrypted: true,
    });
    if (parameter === undefined || String(parameter.Version) !== version) throw changedMeanwhile(key);
    return variablesOf(this.#target, variables, bytesOf(parameter));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return (await this.#ownedNames(calls)).size;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set([...(await this.#ownedNames(calls))].flatMap((name) => this.#target.names.environmentOf(name) ?? []));
  }

  async *objects({ environment, withValues, billing }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const reader = this.#reader(calls);
    if (billing !== undefined) {
      yield* billedParameters(reader, this.#target, billing.mirror);
      return;
    }
    const selection = this.#selectionOf(environment);
    const tagsOf = reader.tagsIn(selection);
    let keyIds: ReturnType<typeof reader.keyIds> | undefined;
    for await (const parameter of withValues ? reader.withValues(selection) : reader.withoutValues(selection)) {
      const key = parameter.Name!;
      if (key.endsWith(copySuffix)) continue;
      let reading: ReturnType<typeof tagsOf> | undefined;
      const tagsOnce = async () => (await (reading ??= tagsOf(key))) ?? [];
      yield {
        key,
        environment: this.#target.names.environmentOf(key),
        changedMs: parameter.LastModifiedDate?.getTime() ?? null,
        secret: parameter.Type === 'SecureString',
        ...(parameter.refusal === undefined
          ? storedValueOf(this.#target, key, withValues ? bytesOf(parameter) : null)
          : { variables: null, problem: unreadableProblem(parameter.refusal) }),
        stamps: async () => {
          const tags = await tagsOnce();
          return tags instanceof TargetError ? [] : readTags(tags).stamps;
        },
        settings: async () => {
          const tags = await tagsOnce();
          const keyId = parameter.Type === 'SecureString' ? (await (keyIds ??= reader.keyIds(selection))).get(key) : '';
          return settingsOf(tags instanceof TargetError ? [] : tags, keyId);
        },
        obstacle: async () => {
          const tags = await tagsOnce();
          return tags instanceof TargetError ? { problem: unreadableProblem(tags) } : obstacleOf(tags, managerInTags(tags));
        },
      };
    }
  }

  async close(): Promise<void> {
    this.#clients.close();
  }

  get #downgrades(): boolean {
    return this.#target.optionValues['downgrade'] === 'on';
  }

  /** The copy of a blob needs its own call. A downgrade must end even if the option is no longer set. */
  async #mayHaveCopy(environment: string, exists: boolean): Promise<boolean> {
    return this.#downgrades || (!exists && (await this.#context.deliveredMs?.(environment)) != null);
  }

  #reader(calls: ReadCalls): ParameterReader {
    return new ParameterReader(this.#clients.ssm, calls);
  }

  /** The parameters of one environment, or all below the prefix. */
  #selectionOf(environment: string | null): Selection {
    const { names, prefix } = this.#target;
    if (environment === null) return { folder: prefix, isRecursive: true };
    const folder = names.folder(environment);
    return folder === null ? { key: names.key(environment, '') } : { folder, isRecursive: false };
  }

  #ownedNames(calls: ReadCalls): Promise<ReadonlySet<string>> {
    const { owner } = this.#context;
    return this.#reader(calls).namesWithTags(this.#selectionOf(null), [
      { Key: tagNames.mirror, Value: owner.mirror },
      { Key: tagNames.cluster, Value: owner.clusterId },
    ]);
  }
}

function bytesOf(parameter: Parameter): Uint8Array {
  return encodeUtf8(parameter.Value ?? '');
}
