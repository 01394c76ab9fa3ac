import { isOwnFor, type MirrorDefinition, type ObservedKey, type Stamp, type Step } from '@env-cli/mirroring';

import {
  type CloudProvider,
  contentHash,
  type ProviderContext,
  TargetDenial,
  TargetError,
  type WriteCalls,
} from '../provider.ts';
import { isProbeEnvironment, type ProbeContent, type ProbeObject, probeObjectOf } from './probe-object.ts';
import { completeSteps, type ProbeReport, type RemainingProbe } from './probe-report.ts';
import { failureOf, isRejection, type ProbeHost, ProbeSteps } from './probe-steps.ts';

/** Maximum number of earlier probes that one test removes. */
const earlierProbesMax = 20;
/** Maximum number of environments that a test without a probe reads. */
const readEnvironmentsMax = 5;
/** Maximum number of unreadable workloads that a test names. */
const skippedMax = 5;

export interface ProbeRequest {
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** Whether a write would restart programs. */
  readonly hasWorkloads: boolean;
  /** Environments of the mirror. A test that cannot write a probe reads the keys of the first ones. */
  readonly environments: readonly string[];
  /** Whether the probe also loses its stamp, and gets it again. Only adopted keys need the permissions for that. */
  readonly releases?: boolean;
}

/** One test of a target. It changes only keys with the stamp of `context.owner`, which must not be the owner of real data. */
export class Probe {
  readonly #provider: CloudProvider;
  readonly #context: ProviderContext;
  readonly #host: ProbeHost;
  readonly #steps: ProbeSteps;
  readonly #remaining = new Map<string, RemainingProbe['state']>();
  /** The keys whose deletion was sent. Only for them, an empty read means that they are gone. */
  readonly #deleted = new Set<string>();
  #revision = 0;

  constructor(provider: CloudProvider, calls: WriteCalls, context: ProviderContext, host: ProbeHost) {
    this.#provider = provider;
    this.#context = context;
    this.#host = host;
    this.#steps = new ProbeSteps(calls, host);
  }

  async run({ definition, hasWorkloads, environments, releases = false }: ProbeRequest): Promise<ProbeReport> {
    const earlier = new Set<string>();
    let skipped: readonly string[] = [];
    const failure = await this.#steps.run('list', async () => {
      for await (const environment of this.#provider.ownedEnvironments(this.#steps.calls)) {
        if (isProbeEnvironment(environment) && earlier.size < earlierProbesMax) earlier.add(environment);
      }
      skipped = await this.#browse(hasWorkloads);
    });
    if (skipped.length > 0) this.#steps.note(`skipped: ${skipped.join('; ')}`);
    if (failure !== null && !isRejection(failure)) return this.#report('', 'the target is not available');
    const probe = hasWorkloads
      ? 'a write would restart a workload'
      : probeObjectOf(this.#provider, definition.prefix, this.#host.random());
    if (typeof probe === 'string') {
      await this.#readOnly(environments.slice(0, readEnvironmentsMax));
      return this.#report('', probe);
    }
    const skipReason = await this.#exercise(probe, releases);
    for (const environment of earlier) await this.#cleanUp(environment);
    return this.#report(probe.key, skipReason);
  }

  #report(key: string, skipReason: string): ProbeReport {
    const remaining = [...this.#remaining].map(([name, state]) => ({ key: name, state }));
    return { key, steps: completeSteps(this.#steps.results, skipReason), remaining };
  }

  /** Starts the list of `cloud list`, whose denial does not fail the step. Returns the first workloads that cannot be read. */
  async #browse(hasWorkloads: boolean): Promise<readonly string[]> {
    const skipped: string[] = [];
    try {
      for await (const { key, problem } of this.#provider.objects?.(
        { environment: null, withValues: false },
        this.#steps.calls,
      ) ?? []) {
        if (!hasWorkloads || skipped.length === skippedMax) break;
        if (problem !== undefined) skipped.push(`${key} ${problem}`);
      }
    } catch (error) {
      if (!isRejection(failureOf(error))) throw error;
    }
    return skipped;
  }

  /** The first stamp shows that the test may write the last one, without which it could not remove the probe. */
  async #releaseAndAdopt(probe: ProbeObject): Promise<void> {
    const { environment, key, variables, second } = probe;
    for (const kind of ['mark', 'release', 'mark'] as const) {
      const found = (await this.#provider.read(environment, [key], this.#steps.calls)).keys.find((each) => each.key === key);
      if (found?.valueHash !== this.#hashOf(second))
        throw new TargetError('conflict', `${key} does not have the value that the test wrote`);
      await this.#apply(
        kind === 'release' ? { kind, key, found } : { kind, key, variables, found, stamp: this.#stampOf(environment, second) },
      );
    }
  }

  async #readOnly(environments: readonly string[]): Promise<void> {
    if (environments.length === 0) return this.#steps.skip('read', 'the mirror has no environment to deliver in this region');
    const missing = new Set<string>();
    const read = async () => {
      for (const environment of environments) {
        const keys = this.#provider.render(environment, []).map(({ key }) => key);
        const { missingWorkloads = [] } = await this.#provider.read(environment, keys, this.#steps.calls);
        for (const name of missingWorkloads) missing.add(name);
      }
    };
    const failure = await this.#steps.run('read', read, `for ${environments.join(', ')}`);
    if (failure !== null || missing.size === 0) return;
    this.#steps.skip(
      'read',
      `no workload is named ${[...missing].join(', ')}: check the place and the name template of the mirror`,
    );
  }

  /** Returns why the omitted steps could not run. */
  async #exercise(probe: ProbeObject, releases: boolean): Promise<string> {
    const steps = this.#steps;
    const failure = await steps.run('create', () => this.#create(probe));
    // A creation can have several calls, and fail after the one that wrote the key.
    if (steps.callsSinceWrite > (failure !== null && isRejection(failure) ? 1 : 0)) {
      this.#remaining.set(probe.key, failure === null ? 'exists' : 'unknown');
    }
    if (failure !== null && (await this.#isAbsent(probe))) return 'the probe was not created';
    const unread = await steps.run('read', () => (failure === null ? this.#verify(probe, probe.first) : this.#find(probe)));
    // Every change names the version that it replaces.
    if (unread !== null && isRejection(unread)) return 'the probe cannot be read';
    const isChanged = failure === null && (await steps.run('change', () => this.#change(probe, probe.second))) === null;
    if (isChanged && releases) await steps.run('release', () => this.#releaseAndAdopt(probe));
    await steps.run('remove', () => this.#remove(probe));
    if (this.#remaining.get(probe.key) === 'soft-deleted') {
      // A mirror restores such a key if its variable is set again.
      await steps.run('restore', async () => {
        try {
          // The return to an earlier value makes a call that an adoption does not need.
          await this.#change(probe, releases ? probe.second : probe.first);
        } finally {
          await this.#remove(probe);
        }
      });
    }
    return 'the probe was not created completely';
  }

  async #create(probe: ProbeObject): Promise<void> {
    // An earlier attempt can have written the key.
    if (this.#steps.callsSinceWrite > 0) await this.#change(probe, probe.first);
    else await this.#write(probe, probe.first, null);
  }

  async #change(probe: ProbeObject, content: ProbeContent): Promise<void> {
    const found = await this.#find(probe);
    if (found?.valueHash === this.#hashOf(content) && found.landed) return;
    await this.#write(probe, content, found);
    await this.#verify(probe, content);
  }

  async #verify(probe: ProbeObject, content: ProbeContent): Promise<void> {
    if ((await this.#find(probe))?.valueHash === this.#hashOf(content)) return;
    throw new TargetError('conflict', `${probe.key} does not have the value that the test wrote`);
  }

  async #remove(probe: Pick<ProbeObject, 'environment' | 'key'>): Promise<void> {
    const { key } = probe;
    const found = await this.#find(probe);
    if (found === null && !this.#deleted.has(key)) throw new TargetError('conflict', `the target does not show ${key} yet`);
    this.#deleted.add(key);
    if (found !== null) await this.#apply({ kind: 'delete', key, found });
    this.#remaining.set(key, 'unknown');
    const left = await this.#find(probe);
    if (left === null) this.#remaining.delete(key);
    else if (left.valueHash === null) this.#remaining.set(key, 'soft-deleted');
    else throw new TargetError('conflict', `${key} still exists after its deletion`);
  }

  async #cleanUp(environment: string): Promise<void> {
    const remove = async () => {
      const { keys } = await this.#provider.read(environment, [], this.#steps.calls);
      for (const { key, stamps } of keys) {
        if (isOwnFor(stamps.at(-1), this.#context.owner, environment)) await this.#remove({ environment, key });
      }
    };
    await this.#steps.run('clean-up', remove, `${environment} of an earlier test`);
  }

  /** False if the probe exists or cannot be read. A write without a response can still create it later. */
  async #isAbsent(probe: ProbeObject): Promise<boolean> {
    return (await this.#find(probe).catch(failureOf)) === null;
  }

  /** Rejects if the key has another owner, so that no step changes it. */
  async #find({ environment, key }: Pick<ProbeObject, 'environment' | 'key'>): Promise<ObservedKey | null> {
    const { keys } = await this.#provider.read(environment, [key], this.#steps.calls);
    const found = keys.find((each) => each.key === key);
    if (found === undefined) return null;
    if (!isOwnFor(found.stamps.at(-1), this.#context.owner, environment)) {
      throw new TargetError('conflict', `${key} does not have the stamp of the test: run the test again`);
    }
    if (found.valueHash !== null) this.#remaining.set(key, 'exists');
    return found;
  }

  #write({ environment, key, variables }: ProbeObject, content: ProbeContent, found: ObservedKey | null): Promise<void> {
    this.#deleted.delete(key);
    const stamp = this.#stampOf(environment, content);
    return this.#apply({ kind: 'write', key, bytes: content.bytes, attributes: content.attributes, variables, stamp, found });
  }

  #stampOf(environment: string, content: ProbeContent): Stamp {
    return {
      ...this.#context.owner,
      epoch: 1,
      environment,
      revision: ++this.#revision,
      valueHash: this.#hashOf(content),
      origin: 'created',
    };
  }

  async #apply(step: Step): Promise<void> {
    for (const { failure } of await this.#provider.apply([step], this.#steps.calls)) {
      if (failure === null) continue;
      const error = new TargetError(failure.class, failure.message);
      throw failure.permission === undefined ? error : new TargetDenial(error, failure.permission);
    }
  }

  #hashOf({ bytes, attributes }: ProbeContent): string {
    return contentHash(this.#context.hash, bytes, attributes);
  }
}
