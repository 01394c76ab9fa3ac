import { type KeyedHash, type ProviderContext, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  changedMeanwhile,
  type ListedWorkload,
  markersIn,
  type PlatformWorkload,
  type VariableChanges,
  type WorkloadPlatform,
  type WorkloadRollout,
} from '@env-cli/provider-common';

import { readCall, writeCall } from '../sdk-call.ts';
import { AppHealth, appServiceVersion as version, type Site, startMsMax } from './app-health.ts';
import { lastChangeOf, recordOf, versionOf } from './change-record.ts';
import type { FunctionsTarget } from './functions-target.ts';
import type { ManagementClient } from './management-client.ts';
import { RolloutWatch } from './rollout-watch.ts';

/** Maximum number of variables that a warning names. */
const warnedMax = 5;

interface App extends PlatformWorkload {
  readonly variables: ReadonlyMap<string, string>;
}

/** The type `StringDictionary`. */
interface Settings {
  readonly properties?: Readonly<Record<string, string>>;
}

/**
 * App Service apps and function apps. Their variables are the application settings, which each write replaces as a whole. References to Key Vault are
 * normal values here, so they stay references. Which settings belong to a slot is a property of the app, which no write changes.
 */
export class FunctionsPlatform implements WorkloadPlatform<App> {
  readonly noun = 'app';
  readonly #target: FunctionsTarget;
  readonly #client: ManagementClient;
  readonly #hash: KeyedHash;
  readonly #nowMs: () => number;
  readonly #watch: RolloutWatch;

  constructor(target: FunctionsTarget, client: ManagementClient, context: ProviderContext, nowMs: () => number) {
    this.#target = target;
    this.#client = client;
    this.#hash = context.hash;
    this.#nowMs = nowMs;
    this.#watch = new RolloutWatch(context, nowMs);
  }

  async describe(name: string, calls: ReadCalls): Promise<App | null> {
    const variables = await this.#settings(name, calls);
    if (variables === null) return null;
    const change = lastChangeOf(variables, this.#hash);
    const current = versionOf(variables, this.#hash);
    const rollout = await this.#watch.rolloutOf({ name, version: current, variables, change }, (ageMs) =>
      this.#state(name, ageMs, calls),
    );
    const warning = rollout.state === 'healthy' ? await this.#warningOf(name, variables, calls) : '';
    // No version has an empty name: another program made the last change.
    return { variables, version: current, replaced: change?.replaced ?? '', rollout: { ...rollout, warning } };
  }

  async change(name: string, app: App, { set, remove }: VariableChanges, calls: WriteCalls): Promise<void> {
    // Azure has no conditional write, so the time between the last read and the write must be short.
    const before = await this.#settings(name, calls);
    if (before === null || versionOf(before, this.#hash) !== app.version) throw changedMeanwhile(name);
    const kept = [...before].filter(([each]) => !remove.has(each));
    const settings = new Map([...kept, ...set]);
    refuseOtherCase(name, settings, set);
    const record = recordOf(settings, { replaced: app.version, writtenMs: this.#nowMs() }, this.#hash);
    if (record.value === null) settings.delete(record.name);
    else settings.set(record.name, record.value);
    await writeCall(calls, `writing the settings of ${name}`, (signal) => {
      const path = `${this.#path(name)}/config/appsettings`;
      return this.#client.send({ method: 'PUT', path, version, body: { properties: Object.fromEntries(settings) }, signal });
    });
  }

  async *list(calls: ReadCalls): AsyncGenerator<ListedWorkload> {
    for await (const { name } of this.#client.list<Site>('Microsoft.Web/sites', version, calls)) {
      try {
        // An app without the slot has no settings there.
        const variables = await this.#settings(name, calls);
        if (variables !== null) yield { name: name.toLowerCase(), variables };
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        yield { name: name.toLowerCase(), error };
      }
    }
  }

  async close(): Promise<void> {}

  #path(name: string): string {
    const { slot } = this.#target;
    return `Microsoft.Web/sites/${encodeURIComponent(name)}${slot === '' ? '' : `/slots/${slot}`}`;
  }

  async #settings(name: string, calls: ReadCalls): Promise<ReadonlyMap<string, string> | null> {
    const found = await readCall(calls, `reading the settings of ${name}`, (signal) =>
      this.#client.find<Settings>({ method: 'POST', path: `${this.#path(name)}/config/appsettings/list`, version, signal }),
    );
    if (found === null) return null;
    // An app always has settings of Azure. A response without this object would look like an app without variables.
    if (found.properties === undefined) throw new TargetError('unavailable', `Azure returned no settings of ${name}`);
    return new Map(Object.entries(found.properties));
  }

  #site(name: string, calls: ReadCalls): Promise<Site | null> {
    return readCall(calls, `reading ${name}`, (signal) =>
      this.#client.find<Site>({ method: 'GET', path: this.#path(name), version, signal }),
    );
  }

  /**
   * Names the variables of mirrors that can reach the program changed (documentation "Configure an App Service app"); empty if there are none.
   * The mirror does not escape values, because an app that takes them literally would then get wrong ones.
   */
  async #warningOf(name: string, variables: App['variables'], calls: ReadCalls): Promise<string> {
    const written = markersIn(variables).flatMap(({ names }) => names);
    const affected = written.filter((each) => each.includes('.') || /[$\\]/.test(variables.get(each) ?? ''));
    if (affected.length === 0 || (await this.#site(name, calls))?.properties?.reserved !== true) return '';
    const more = affected.length > warnedMax ? ` and ${affected.length - warnedMax} more` : '';
    const next = 'see docs/mirrors/azure-workloads.md, App Service';
    return `App Service on Linux can change the name or the value of ${affected.slice(0, warnedMax).join(', ')}${more}: ${next}`;
  }

  /** Whether the app runs now, `ageMs` after its change. */
  async #state(name: string, ageMs: number, calls: ReadCalls): Promise<WorkloadRollout> {
    // An unknown state must not reach the timeout, because that would roll back values without evidence of a fault.
    const canWait = ageMs < Math.min(startMsMax, this.#target.rollout.timeoutMs / 2);
    return new AppHealth(this.#client, { name, path: this.#path(name) }, calls).rolloutOf(await this.#site(name, calls), canWait);
  }
}

/** Refuses a variable that the app has with another case: App Service would keep only one of them. */
function refuseOtherCase(app: string, settings: ReadonlyMap<string, string>, set: ReadonlyMap<string, string>): void {
  for (const name of set.keys()) {
    const other = [...settings.keys()].find((each) => each !== name && each.toLowerCase() === name.toLowerCase());
    if (other === undefined) continue;
    const problem = `the app ${app} already has ${other}, and App Service ignores the case of names: rename ${name}, or remove ${other} there`;
    throw new TargetError('refused', problem);
  }
}
