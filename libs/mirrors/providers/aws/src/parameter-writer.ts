import {
  AddTagsToResourceCommand,
  DeleteParametersCommand,
  type Parameter,
  type ParameterMetadata,
  type ParameterType,
  PutParameterCommand,
  type PutParameterRequest,
  RemoveTagsFromResourceCommand,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import type { ObservedKey, Step, StepResult } from '@env-cli/mirroring';
import { TargetError, type WriteCalls } from '@env-cli/outbox';
import { batchesOf, changedMeanwhile, stampOfValue, type StepOf, stepResults } from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';
import { nameOfError } from './failure.ts';
import { newTagsOf } from './object-settings.ts';
import { batchMax, ParameterReader } from './parameter-reader.ts';
import { standardBytesMax } from './preflight.ts';
import { writeCall } from './sdk-call.ts';
import { advancedTag, checkStamp, type FoundTags, releasedTagNames, type Tag, tagsOf } from './stamp-tags.ts';

/** AWS: "wait for at least 30 seconds to create a parameter with the same name" after a deletion. */
export const recreateWaitMs = 30_000;
/** AWS reports success for a write of this data type, and validates the value afterwards (API reference of PutParameter). */
const imageDataType = 'aws:ec2:image';

/** Executes the steps of one delivery at Parameter Store. */
export class ParameterWriter {
  readonly #target: AwsTarget;
  readonly #client: SSMClient;
  readonly #calls: WriteCalls;
  readonly #reader: ParameterReader;

  constructor(target: AwsTarget, client: SSMClient, calls: WriteCalls) {
    this.#target = target;
    this.#client = client;
    this.#calls = calls;
    this.#reader = new ParameterReader(client, calls);
  }

  async apply(steps: readonly Step[]): Promise<readonly StepResult[]> {
    const deletions = steps.filter((step) => step.kind === 'delete');
    const others = steps.filter((step) => step.kind !== 'delete');
    let settings: Promise<ReadonlyMap<string, ParameterMetadata>> | undefined;
    const results = await stepResults(others, async (step) => {
      if (step.kind === 'mark') return this.#mark(step);
      if (step.kind === 'release') return this.#release(step);
      if (step.found === null) return this.#create(step);
      if (!keepsSettings(step)) return this.#overwrite(step, step.found, null);
      settings ??= this.#reader.settings(steps.filter(keepsSettings).map(({ key }) => key));
      return this.#overwrite(step, step.found, (await settings).get(step.key) ?? {});
    });
    for (const batch of batchesOf(deletions, batchMax)) results.push(...(await this.#delete(batch)));
    return results;
  }

  async #create(step: StepOf<'write'>): Promise<string> {
    if ((await this.#reader.named([step.key])).length > 0) throw changedMeanwhile(step.key);
    const request = this.#requestOf(step, {});
    const Tags = [...newTagsOf(this.#target), ...tagsOf(step.stamp, null), ...tierTags(step, request)];
    return this.#put(step, { ...request, DataType: 'text', Overwrite: false, Tags });
  }

  /** `settings` is null if the options of the mirror decide about them. */
  async #overwrite(step: StepOf<'write'>, found: ObservedKey, settings: ParameterMetadata | null): Promise<string> {
    const { key, stamp } = step;
    const { parameter, tags } = await this.#unchanged(found);
    if (settings !== null && settings.Version !== parameter.Version) {
      throw new TargetError('unavailable', `AWS does not list the settings of the current version of ${key} yet`);
    }
    const isAdvanced = tags.some(({ Key }) => Key === advancedTag.Key);
    const request = this.#requestOf(step, settings ?? (isAdvanced ? { Tier: 'Advanced' } : {}));
    await this.#addTags(key, [...tagsOf(stamp, stampOfValue(found), tags), ...tierTags(step, request)]);
    const version = await this.#put(step, { ...request, DataType: parameter.DataType, Overwrite: true });
    if (parameter.DataType === imageDataType && (await this.#reader.named([key]))[0]?.Version === parameter.Version) {
      throw new TargetError(
        'unavailable',
        `AWS has not accepted the value of ${key} yet: it must be the ID of an available image`,
      );
    }
    return version;
  }

  /** A write without a KMS key selects the default key. Policies stay unless a write names others (API reference of PutParameter). */
  #requestOf({ key, bytes, attributes, stamp }: StepOf<'write'>, existing: ParameterMetadata): PutParameterRequest {
    const { kmsKeyId, optionValues } = this.#target;
    const isAdopted = stamp.origin === 'adopted' && existing.Version !== undefined;
    const isAdvanced =
      existing.Tier === 'Advanced' || bytes.length > standardBytesMax || (optionValues['tier'] === 'advanced' && !isAdopted);
    const keyId = isAdopted ? existing.KeyId || kmsKeyId : kmsKeyId || existing.KeyId;
    return {
      Name: key,
      Value: decodeUtf8(bytes),
      Type: attributes as ParameterType,
      Tier: isAdvanced ? 'Advanced' : 'Standard',
      KeyId: attributes === 'SecureString' && keyId !== '' ? keyId : undefined,
      Description: existing.Description,
      AllowedPattern: existing.AllowedPattern,
    };
  }

  async #put(step: StepOf<'write'>, request: PutParameterRequest): Promise<string> {
    const response = await writeCall('write', this.#calls, `writing ${step.key}`, async (abortSignal) => {
      try {
        return await this.#client.send(new PutParameterCommand(request), { abortSignal });
      } catch (error) {
        if (request.Tier === 'Standard' && isDowngrade(error)) return 'other-tier';
        const canRecreate = step.found !== null && step.stamp.origin === 'created';
        if (canRecreate && nameOfError(error) === 'HierarchyTypeMismatchException') return 'other-type';
        throw error;
      }
    });
    // Another program changed the parameter to the advanced tier, and AWS does not allow the way back.
    if (response === 'other-tier') return this.#put(step, { ...request, Tier: 'Advanced' });
    if (response === 'other-type') return this.#recreate({ ...step.found!, stamps: [step.stamp] });
    return String(response.Version ?? '');
  }

  /** Deletes a parameter whose type AWS refuses to change. The next attempt creates it. */
  async #recreate(found: ObservedKey): Promise<never> {
    await this.#unchanged(found);
    await this.#deleteNames([found.key]);
    throw new TargetError(
      'unavailable',
      `${found.key} was deleted because AWS refused to change its type. The mirror creates it again in ${recreateWaitMs / 1000} s`,
      recreateWaitMs,
    );
  }

  async #mark({ key, found, stamp }: StepOf<'mark'>): Promise<string> {
    const { tags } = await this.#unchanged(found);
    await this.#addTags(key, tagsOf(stamp, null, tags));
    return found.version;
  }

  async #release({ key, found }: StepOf<'release'>): Promise<string> {
    const TagKeys = releasedTagNames((await this.#reader.tags(key)) ?? [], found);
    if (TagKeys.length === 0) return found.version;
    await writeCall('mark', this.#calls, `releasing ${key}`, (abortSignal) =>
      this.#client.send(new RemoveTagsFromResourceCommand({ ResourceType: 'Parameter', ResourceId: key, TagKeys }), {
        abortSignal,
      }),
    );
    return found.version;
  }

  async #delete(steps: readonly StepOf<'delete'>[]): Promise<StepResult[]> {
    const deletable: string[] = [];
    const parameters = this.#reader.named(steps.map(({ key }) => key));
    const checked = await stepResults(steps, async ({ key, found }) => {
      const parameter = (await parameters).find(({ Name }) => Name === key);
      // The parameter is already deleted.
      if (parameter === undefined) return '';
      if (String(parameter.Version) !== found.version || found.stamps.length === 0) throw changedMeanwhile(key);
      checkStamp((await this.#reader.tags(key)) ?? [], found);
      deletable.push(key);
      return '';
    });
    if (deletable.length === 0) return checked;
    try {
      await this.#deleteNames(deletable);
      return checked;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      return checked.map((result) => (deletable.includes(result.key) ? { ...result, failure: error.failure } : result));
    }
  }

  /** Reads a parameter again, because AWS has no conditional writes. Rejects as `conflict` if its version or its stamp has changed. */
  async #unchanged(found: ObservedKey): Promise<{ readonly parameter: Parameter; readonly tags: FoundTags }> {
    const tags = (await this.#reader.tags(found.key)) ?? [];
    checkStamp(tags, found);
    const [parameter] = await this.#reader.named([found.key]);
    if (parameter === undefined || String(parameter.Version) !== found.version) throw changedMeanwhile(found.key);
    return { parameter, tags };
  }

  async #deleteNames(Names: string[]): Promise<void> {
    await writeCall('write', this.#calls, `deleting ${Names[0]}`, (abortSignal) =>
      this.#client.send(new DeleteParametersCommand({ Names }), { abortSignal }),
    );
  }

  async #addTags(key: string, Tags: Tag[]): Promise<void> {
    await writeCall('mark', this.#calls, `marking ${key}`, (abortSignal) =>
      this.#client.send(new AddTagsToResourceCommand({ ResourceType: 'Parameter', ResourceId: key, Tags }), { abortSignal }),
    );
  }
}

/** Whether the step overwrites a parameter that another program may have created. */
function keepsSettings(step: Step): boolean {
  return step.kind === 'write' && step.found !== null && step.stamp.origin !== 'created';
}

function tierTags(step: Step, { Tier }: PutParameterRequest): Tag[] {
  return Tier === 'Advanced' && !keepsSettings(step) ? [advancedTag] : [];
}

/** Only the message of AWS shows this cause. The message is not passed on. */
function isDowngrade(error: unknown): boolean {
  return error instanceof Error && error.name === 'ValidationException' && /advanced-parameter tier/i.test(error.message);
}
