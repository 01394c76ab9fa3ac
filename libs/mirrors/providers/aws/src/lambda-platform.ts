import { createHash } from 'node:crypto';

import {
  type FunctionConfiguration,
  GetAliasCommand,
  GetFunctionConfigurationCommand,
  type LambdaClient,
  ListFunctionsCommand,
  PublishVersionCommand,
  UpdateAliasCommand,
  UpdateFunctionConfigurationCommand,
} from '@aws-sdk/client-lambda';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  changedVariables,
  type ListedWorkload,
  markerOf,
  markerPrefix,
  markersIn,
  type PlatformWorkload,
  type VariableChanges,
  type WorkloadPlatform,
  type WorkloadRollout,
} from '@env-cli/provider-common';

import { nameOfError } from './failure.ts';
import { sizeProblem, variablesBytes, variablesBytesMax } from './lambda-rules.ts';
import { isWithdrawn, withdrawnText, withWithdrawn } from './lambda-withdrawal.ts';
import { readCall, writeCall } from './sdk-call.ts';

type Variables = ReadonlyMap<string, string>;

/** An alias, and the version that its callers use. */
interface LiveVersion {
  readonly number: string;
  /** Changes with each change of the alias. */
  readonly revisionId: string;
  readonly settings: string;
  readonly variables: Variables;
  /** Whether another program moves the callers to another version step by step. */
  readonly isShifting: boolean;
}

/** A function, and what the callers of its alias use. */
interface LambdaFunction extends PlatformWorkload {
  /** The variables of the function itself, without those that only its callers still have. */
  readonly latest: Variables;
  readonly configuration: FunctionConfiguration;
  /** Null: the mirror has no alias. */
  readonly live: LiveVersion | null;
}

/** Delay before each check of an update that must end before the next call, in milliseconds. Most updates take a few seconds. */
const checkDelayMs = 1_000;
/** Number of such checks. After them, the next delivery continues. */
const checksMax = 30;
/** An update succeeds even if the code cannot start with the new values. */
const uncheckedReason = 'the mirror does not invoke it';

/**
 * The functions of one account and region.
 *
 * Lambda replaces the variables of a function as a whole. The revision of the function guards each update. With an alias, callers use a published
 * version: the mirror changes the function, publishes a version after success, and moves the alias.
 */
export class LambdaPlatform implements WorkloadPlatform<LambdaFunction> {
  readonly noun = 'function';
  readonly #client: LambdaClient;
  readonly #alias: string;
  readonly #close: () => void;

  /** `alias` is empty if callers use the function itself. */
  constructor(client: LambdaClient, alias: string, close: () => void) {
    this.#client = client;
    this.#alias = alias;
    this.#close = close;
  }

  async describe(name: string, calls: ReadCalls): Promise<LambdaFunction | null> {
    const configuration = await this.#configuration(name, undefined, calls);
    if (configuration === null) return null;
    const live = this.#alias === '' ? null : await this.#live(name, calls);
    const latest = variablesOf(name, configuration);
    const settings = settingsOf(configuration);
    const version = `${configuration.RevisionId}/${settings}`;
    const replaced = replacedBy(latest, settings);
    const workload = { variables: withWithdrawn(latest), latest, configuration, live, version, replaced };
    return { ...workload, ...(isForeign(workload) ? { replaced: '' } : {}), rollout: this.#rolloutOf(workload) };
  }

  async change(name: string, workload: LambdaFunction, changes: VariableChanges, calls: WriteCalls): Promise<void> {
    const { configuration, latest, live } = workload;
    if (configuration.LastUpdateStatus === 'InProgress' || live?.isShifting === true) {
      throw new TargetError('in-progress', `another change of the function ${name} is not complete`, checkDelayMs);
    }
    this.#refuseForeign(name, workload);
    const variables = changedVariables(latest, changes);
    const bytes = variablesBytes(variables);
    if (bytes > variablesBytesMax && changes.set.size > 0) throw new TargetError('refused', `${name}: ${sizeProblem(bytes)}`);
    if (live !== null && changes.set.size === 0) await this.#withdraw(name, workload, changes, calls);
    else await this.#update(name, configuration, variables, calls);
  }

  /** Publishes the function, and moves the alias to the new version. */
  async advance(name: string, { configuration, live, rollout }: LambdaFunction, calls: WriteCalls): Promise<WorkloadRollout> {
    if (live === null || live.isShifting || configuration.LastUpdateStatus !== 'Successful') return rollout;
    // Lambda creates no version if the function has not changed since the last one. A repeated call therefore returns the same version.
    const published = await writeCall('write', calls, `publishing ${name}`, (abortSignal) =>
      this.#client.send(
        new PublishVersionCommand({
          FunctionName: name,
          RevisionId: configuration.RevisionId,
          CodeSha256: configuration.CodeSha256,
        }),
        { abortSignal },
      ),
    );
    const version = `version ${published.Version}`;
    if (published.State === 'Failed') return { state: 'failed', progress: `${version} fails with ${published.StateReasonCode}` };
    if (published.State === 'Pending') return { state: 'progressing', progress: `${version} starts` };
    await writeCall('write', calls, `moving the alias ${this.#alias} of ${name}`, (abortSignal) =>
      this.#client.send(
        new UpdateAliasCommand({
          FunctionName: name,
          Name: this.#alias,
          FunctionVersion: published.Version,
          RevisionId: live.revisionId,
        }),
        { abortSignal },
      ),
    );
    return { state: 'healthy', progress: `${this.#alias} uses ${version}`, uncheckedReason };
  }

  async *list(calls: ReadCalls): AsyncGenerator<ListedWorkload> {
    let marker: string | undefined;
    do {
      const page = await readCall('read', calls, 'listing the functions', (abortSignal) =>
        this.#client.send(new ListFunctionsCommand(marker === undefined ? {} : { Marker: marker }), { abortSignal }),
      );
      for (const { FunctionName: name = '', Environment } of page.Functions ?? []) {
        const code = Environment?.Error?.ErrorCode;
        yield code === undefined
          ? { name, variables: variablesOf(name, { Environment }) }
          : { name, error: undecryptable(name, code) };
      }
      marker = page.NextMarker;
    } while (marker !== undefined && marker !== '');
  }

  async close(): Promise<void> {
    this.#close();
  }

  #refuseForeign(name: string, workload: LambdaFunction): void {
    if (!isForeign(workload)) return;
    throw new TargetError(
      'refused',
      `the alias ${this.#alias} of ${name} uses other code or settings than the function: publish a version, move the alias to it, then run \`env-cli mirror retry\``,
    );
  }

  #rolloutOf({ configuration, latest, live }: Omit<LambdaFunction, 'rollout'>): WorkloadRollout {
    const { LastUpdateStatus: status, LastUpdateStatusReasonCode: reason } = configuration;
    if (status === 'InProgress') return { state: 'progressing', progress: 'Lambda updates it' };
    if (status === 'Failed') return { state: 'failed', progress: `the update failed with ${reason}` };
    if (live === null || isPublished(latest, live.variables)) {
      return { state: 'healthy', progress: 'the update is complete', uncheckedReason };
    }
    return { state: 'progressing', progress: `the alias ${this.#alias} still uses version ${live.number}` };
  }

  /**
   * Removes variables from the function and from the version that callers use. The variable of the mirror stays in the function until the alias
   * has moved, and says that the mirror removed the others. Another leader can therefore continue.
   */
  async #withdraw(name: string, workload: LambdaFunction, { remove }: VariableChanges, calls: WriteCalls): Promise<void> {
    const { configuration, latest, version } = workload;
    const markers = new Set([...remove].filter((variable) => variable.startsWith(markerPrefix)));
    const others = new Set([...remove].filter((variable) => latest.has(variable) && !markers.has(variable)));
    if (others.size > 0) {
      const set = new Map([...markers].map((marker) => [marker, withdrawnText(latest.get(marker)!, version)]));
      await this.#update(name, configuration, changedVariables(latest, { set, remove: others }), calls);
    }
    const updated = await this.#updated(name, calls);
    this.#refuseForeign(name, updated);
    const { state, progress } =
      updated.rollout.state === 'progressing' ? await this.advance(name, updated, calls) : updated.rollout;
    if (state !== 'healthy') {
      const failure = state === 'failed' ? 'refused' : 'in-progress';
      throw new TargetError(failure, `the variables are removed from ${name}, and its callers still have them: ${progress}`);
    }
    const published = await this.#updated(name, calls);
    const remaining = changedVariables(published.latest, { set: new Map(), remove: markers });
    await this.#update(name, published.configuration, remaining, calls);
  }

  /** Waits for the end of an update. */
  async #updated(name: string, calls: ReadCalls): Promise<LambdaFunction> {
    for (let check = 0; ; check++) {
      const workload = await this.describe(name, calls);
      if (workload === null) throw new TargetError('conflict', `another program deleted ${name}`);
      if (workload.configuration.LastUpdateStatus !== 'InProgress' || check === checksMax) return workload;
      await calls.read((signal) => delay(checkDelayMs, signal), 'read');
    }
  }

  async #update(name: string, configuration: FunctionConfiguration, variables: Variables, calls: WriteCalls): Promise<void> {
    const { RevisionId, KMSKeyArn } = configuration;
    await writeCall('write', calls, `updating ${name}`, (abortSignal) =>
      this.#client.send(
        new UpdateFunctionConfigurationCommand({
          FunctionName: name,
          Environment: { Variables: Object.fromEntries(variables) },
          RevisionId,
          // Lambda keeps all other settings that the call does not name.
          ...(KMSKeyArn === undefined || KMSKeyArn === '' ? {} : { KMSKeyArn }),
        }),
        { abortSignal },
      ),
    );
  }

  /** Null: the function does not exist. */
  #configuration(name: string, qualifier: string | undefined, calls: ReadCalls): Promise<FunctionConfiguration | null> {
    return readCall('read', calls, `reading ${name}`, async (abortSignal) => {
      try {
        const command = new GetFunctionConfigurationCommand({ FunctionName: name, Qualifier: qualifier });
        return await this.#client.send(command, { abortSignal });
      } catch (error) {
        if (nameOfError(error) === 'ResourceNotFoundException') return null;
        throw error;
      }
    });
  }

  async #live(name: string, calls: ReadCalls): Promise<LiveVersion> {
    const alias = await readCall('read', calls, `reading the alias ${this.#alias} of ${name}`, async (abortSignal) => {
      try {
        return await this.#client.send(new GetAliasCommand({ FunctionName: name, Name: this.#alias }), { abortSignal });
      } catch (error) {
        if (nameOfError(error) === 'ResourceNotFoundException') return null;
        throw error;
      }
    });
    const number = alias?.FunctionVersion ?? '';
    const configuration = alias === null ? null : await this.#configuration(name, number, calls);
    if (alias === null || configuration === null || number === '$LATEST') {
      const next = 'create it for a published version, then run `env-cli mirror retry`';
      throw new TargetError('refused', `the function ${name} has no alias ${this.#alias} for a published version: ${next}`);
    }
    return {
      number,
      revisionId: alias.RevisionId ?? '',
      settings: settingsOf(configuration),
      variables: variablesOf(name, configuration),
      isShifting: Object.keys(alias.RoutingConfig?.AdditionalVersionWeights ?? {}).length > 0,
    };
  }
}

/** Rejects if Lambda cannot decrypt the variables. An update would then delete those of other owners. */
function variablesOf(name: string, { Environment }: FunctionConfiguration): Variables {
  if (Environment?.Error?.ErrorCode !== undefined) throw undecryptable(name, Environment.Error.ErrorCode);
  return new Map(Object.entries(Environment?.Variables ?? {}));
}

function undecryptable(name: string, code: string): TargetError {
  return new TargetError('refused', `the variables of ${name} cannot be read (${code}): allow kms:Decrypt for its KMS key`);
}

/** Identifies the code and the settings of a function without its variables. Lambda itself changes none of these fields. */
function settingsOf(configuration: FunctionConfiguration): string {
  const { CodeSha256, Runtime, Handler, Role, Timeout, MemorySize, KMSKeyArn, Architectures, EphemeralStorage } = configuration;
  const { VpcConfig, Layers, FileSystemConfigs, ImageConfigResponse, SnapStart } = configuration;
  const parts = [
    [CodeSha256, Runtime, Handler, Role, Timeout, MemorySize, KMSKeyArn, Architectures, EphemeralStorage?.Size],
    [VpcConfig?.SubnetIds?.toSorted(), VpcConfig?.SecurityGroupIds?.toSorted(), Layers?.map(({ Arn }) => Arn)],
    [FileSystemConfigs, ImageConfigResponse?.ImageConfig, SnapStart?.ApplyOn],
  ];
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 12);
}

/**
 * The version that the last change replaced. Lambda does not say it. Changes of code and settings can make an update fail, and variables
 * cannot. The last change therefore counts as the write of the newest marker if code and settings are the same as before that write.
 */
function replacedBy(variables: Variables, settings: string): string | null {
  const [newest] = markersIn(variables).toSorted((a, b) => b.writtenMs - a.writtenMs);
  if (newest === undefined) return null;
  return newest.replaced.endsWith(`/${settings}`) ? newest.replaced : '';
}

/** Whether another program changed the function, and its callers do not use the change yet. The mirror must not publish it. */
function isForeign({ latest, configuration, live }: Pick<LambdaFunction, 'latest' | 'configuration' | 'live'>): boolean {
  if (live === null) return false;
  // A published version keeps the marker of a complete withdrawal. Its variables can have another owner now.
  const published = markersIn(live.variables).filter((marker) => !isWithdrawn(marker));
  const own = new Set([...markersIn(latest), ...published].flatMap(({ names }) => names));
  const othersOf = (all: Variables) => new Map([...withoutMarkers(all)].filter(([name]) => !own.has(name)));
  return live.settings !== settingsOf(configuration) || !areEqual(othersOf(latest), othersOf(live.variables));
}

/**
 * Whether callers have the variables of the function. Secrets that another mirror writes are among them: callers read those when they start, and
 * only a new version starts them again. A marker that only callers have belongs to a mirror that has left the function.
 */
function isPublished(latest: Variables, live: Variables): boolean {
  const markers = [...latest].filter(([name]) => name.startsWith(markerPrefix));
  return (
    areEqual(withoutMarkers(latest), withoutMarkers(live)) &&
    markers.every(([name, marker]) => secretsOf(marker) === secretsOf(live.get(name)))
  );
}

/** Identifies the secrets that another mirror writes, and that callers read when they start. Empty: there are none. */
function secretsOf(marker: string | undefined): string {
  return markerOf(marker)?.attributes ?? '';
}

function withoutMarkers(variables: Variables): Variables {
  return new Map([...variables].filter(([name]) => !name.startsWith(markerPrefix)));
}

function areEqual(a: Variables, b: Variables): boolean {
  return a.size === b.size && [...a].every(([name, value]) => b.get(name) === value);
}

function delay(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener('abort', () => (clearTimeout(timer), resolve()), { once: true });
  });
}
