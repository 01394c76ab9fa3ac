/**
 * AWS cannot change an advanced parameter to the standard tier, so a mirror deletes it and creates it again. In between, a copy beside it
 * holds its value, settings and tags. Any later leader can therefore finish the work, and a missing permission shows before the deletion.
 */
import {
  DeleteParametersCommand,
  type Parameter,
  PutParameterCommand,
  type PutParameterRequest,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import type { ObservedKey, Step, StepResult } from '@env-cli/mirroring';
import { TargetError, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, stepResults } from '@env-cli/provider-common';

import { nameOfError } from './failure.ts';
import { ParameterReader } from './parameter-reader.ts';
import { recreateWaitMs } from './parameter-writer.ts';
import { standardBytesMax } from './preflight.ts';
import { writeCall } from './sdk-call.ts';
import { advancedTag, checkStamp, type FoundTags, type Tag } from './stamp-tags.ts';

/** The end of the name of a copy. */
export const copySuffix = '.env-cli-copy';
const copyTag: Tag = { Key: advancedTag.Key, Value: 'Copy' };

/** Number of parameters of an environment that are missing at once. Each needs four writes, and AWS allows three per second. */
const missingMax = 10;
/** Delay before the attempt that continues the work, in milliseconds. */
const continueMs = 1_000;

/** `due`: the parameter is advanced. `missing`: only its copy exists. `doubled`: both exist. */
type Phase = 'due' | 'missing' | 'doubled';

/** The name of the parameter that a copy belongs to; null for another parameter. */
export function originalOf(name: string, tags: FoundTags): string | null {
  const isCopy = name.endsWith(copySuffix) && tags.some(({ Key, Value }) => Key === copyTag.Key && Value === copyTag.Value);
  return isCopy ? name.slice(0, -copySuffix.length) : null;
}

/** Whether the value and the data type allow a downgrade. AWS can refuse an image after it has reported success. */
export function fitsStandardTier({ Value = '', DataType = 'text' }: Parameter): boolean {
  return DataType === 'text' && Buffer.byteLength(Value) <= standardBytesMax;
}

export function inPhase(found: ObservedKey, phase: Phase): ObservedKey {
  return { ...found, version: `${found.version} ${phase}`, needsUpkeep: true };
}

/** The step for the writer; null if {@link ParameterDowngrade} must execute it. A new value does not wait for a downgrade. */
export function ordinaryStepOf(step: Step): Step | null {
  if (step.found === null) return step;
  const [version = '', phase] = step.found.version.split(' ');
  if (phase === undefined) return step;
  return phase === 'due' && !isUpkeep(step) ? { ...step, found: { ...step.found, version } } : null;
}

/** Executes the next phase of some downgrades. */
export class ParameterDowngrade {
  readonly #client: SSMClient;
  readonly #calls: WriteCalls;
  readonly #reader: ParameterReader;

  constructor(client: SSMClient, calls: WriteCalls) {
    this.#client = client;
    this.#calls = calls;
    this.#reader = new ParameterReader(client, calls);
  }

  async apply(steps: readonly Step[]): Promise<readonly StepResult[]> {
    const due = steps.filter((step) => phaseOf(step) === 'due');
    const begun = steps.filter((step) => phaseOf(step) !== 'due');
    // Further parameters are deleted only after the missing ones are back.
    const starting = begun.length > 0 ? [] : due.slice(0, missingMax);
    const sources = [...begun, ...starting].flatMap((step) => (phaseOf(step) === 'doubled' ? [] : sourceOf(step)));
    const settings = await this.#reader.settings(sources);
    return stepResults([...begun, ...due], async (step) => {
      const { key } = step;
      if (phaseOf(step) === 'doubled') {
        if ((await this.#reader.named([key])).length === 0) throw changedMeanwhile(key);
        await this.#delete(`${key}${copySuffix}`);
      } else if (sources.includes(sourceOf(step))) {
        const request = await this.#requestOf(step, settings);
        if (phaseOf(step) === 'due') return this.#replaceByCopy(step, request);
        const version = await this.#restore(step, request);
        if (isUpkeep(step)) return version;
      }
      throw new TargetError('in-progress', 'it waits for the change to the standard tier', continueMs);
    });
  }

  /** The request that creates a standard parameter equal to the source of a step. */
  async #requestOf(step: Step, settings: Awaited<ReturnType<ParameterReader['settings']>>): Promise<PutParameterRequest> {
    const source = sourceOf(step);
    const tags = (await this.#reader.tags(source)) ?? [];
    checkStamp(tags, step.found!);
    const [parameter] = await this.#reader.named([source], { isDecrypted: true });
    const { Version, Description, AllowedPattern, KeyId } = settings.get(source) ?? {};
    if (parameter === undefined || parameter.Version !== versionOf(step) || Version !== parameter.Version)
      throw changedMeanwhile(step.key);
    const { Type, Value } = parameter;
    return {
      Name: step.key,
      Value,
      Type,
      Tier: 'Standard',
      KeyId: Type === 'SecureString' ? KeyId : undefined,
      Description,
      AllowedPattern,
      Tags: tags.flatMap(({ Key = '', Value: text = '' }) => (Key === copyTag.Key ? [] : { Key, Value: text })),
    };
  }

  async #replaceByCopy(step: Step, request: PutParameterRequest): Promise<never> {
    const { key } = step;
    const Name = `${key}${copySuffix}`;
    if ((await this.#create({ ...request, Name, Tags: [...request.Tags!, copyTag] })) === null)
      throw new TargetError('refused', 'it stays advanced, because the account has no space for another standard parameter');
    if ((await this.#reader.named([key]))[0]?.Version !== versionOf(step)) throw changedMeanwhile(key);
    await this.#delete(key);
    const problem = `it was deleted for the change to the standard tier, and returns in ${recreateWaitMs / 1_000} s. ${Name} has its value`;
    throw new TargetError('in-progress', problem, recreateWaitMs);
  }

  /** If the standard tier has become full, the parameter returns as an advanced one. The copy stays until the parameter exists. */
  async #restore({ key, found }: Step, request: PutParameterRequest): Promise<string> {
    const Tags = [...request.Tags!, ...(found!.stamps.at(-1)?.origin === 'created' ? [advancedTag] : [])];
    const version = (await this.#create(request)) ?? (await this.#create({ ...request, Tier: 'Advanced', Tags }));
    if (version === null)
      throw new TargetError('unavailable', `the account has no space for it. ${key}${copySuffix} has its value`);
    await this.#delete(`${key}${copySuffix}`);
    return version;
  }

  /** Returns the version, or null if the account has too many parameters of the tier. */
  #create(request: PutParameterRequest): Promise<string | null> {
    return writeCall('write', this.#calls, `writing ${request.Name}`, async (abortSignal) => {
      try {
        const command = new PutParameterCommand({ ...request, Overwrite: false });
        return String((await this.#client.send(command, { abortSignal })).Version ?? '');
      } catch (error) {
        if (nameOfError(error) === 'ParameterLimitExceeded') return null;
        throw error;
      }
    });
  }

  async #delete(name: string): Promise<void> {
    await writeCall('write', this.#calls, `deleting ${name}`, (abortSignal) =>
      this.#client.send(new DeleteParametersCommand({ Names: [name] }), { abortSignal }),
    );
  }
}

function isUpkeep(step: Step): boolean {
  return step.kind === 'mark' && step.isUpkeep === true;
}

function phaseOf({ found }: Step): Phase {
  return found!.version.split(' ')[1] as Phase;
}

function versionOf({ found }: Step): number {
  return Number.parseInt(found!.version, 10);
}

/** The parameter that has the value. */
function sourceOf(step: Step): string {
  return phaseOf(step) === 'due' ? step.key : `${step.key}${copySuffix}`;
}
