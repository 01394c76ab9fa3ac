import { type KeyedHash, type ProviderContext, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  changedList,
  changedMeanwhile,
  markerPrefix,
  markersIn,
  type PlatformWorkload,
  type VariableChanges,
  type WorkloadPlatform,
  type WorkloadRollout,
} from '@env-cli/provider-common';

import { readCall, writeCall } from '../sdk-call.ts';
import { fingerprintOf, lastChangeOf, recordOf, type Variables } from './change-record.ts';
import {
  type Container,
  type ContainerGroup,
  definitionOf,
  type EnvironmentVariable,
  hiddenIn,
  isHidden,
  variablesOf,
} from './container-group.ts';
import type { ContainerInstancesTarget } from './container-instances-target.ts';
import type { ManagementClient } from './management-client.ts';
import { RolloutWatch, settleMs, unchecked } from './rollout-watch.ts';

/**
 * The newest version of the API. An earlier one does not return the fields of later ones, and a write would reset them. `@azure/arm-containerinstance`
 * 9.1 describes an earlier one.
 */
const version = '2025-09-01';
const groups = 'Microsoft.ContainerInstance/containerGroups';

const notWritten: WorkloadRollout = { state: 'healthy', progress: 'the mirror has not changed it' };

interface Group extends PlatformWorkload {
  /** The name of the container with the variables. Null: it is not clear which one that is. */
  readonly container: string | null;
}

/**
 * Container groups of Azure Container Instances. A write replaces the whole group, and Azure never returns secure values. A group with other hidden
 * values is therefore refused.
 */
export class ContainerInstancesPlatform implements WorkloadPlatform<Group> {
  readonly noun = 'container group';
  readonly #target: ContainerInstancesTarget;
  readonly #client: ManagementClient;
  readonly #hash: KeyedHash;
  readonly #nowMs: () => number;
  readonly #watch: RolloutWatch;

  constructor(target: ContainerInstancesTarget, client: ManagementClient, context: ProviderContext, nowMs: () => number) {
    this.#target = target;
    this.#client = client;
    this.#hash = context.hash;
    this.#nowMs = nowMs;
    this.#watch = new RolloutWatch(context, nowMs);
  }

  async describe(name: string, calls: ReadCalls): Promise<Group | null> {
    const group = await this.#read(name, calls);
    if (group === null) return null;
    const container = containerOf(group, this.#target.container);
    const current = this.#versionOf(group);
    // The mirror has written to no container. A withdrawal must not fail for that.
    if (container === null) return { variables: new Map(), version: current, replaced: '', rollout: notWritten, container: null };
    const change = lastChangeOf(comparedOf(container), this.#hash);
    const variables = variablesOf(container);
    const rollout = await this.#watch.rolloutOf({ name, version: current, variables, change }, async () =>
      rolloutOf(group, container, this.#nowMs()),
    );
    return {
      variables,
      hidesValues: !this.#target.hasPlainValues,
      version: current,
      // No version has an empty name: another program made the last change.
      replaced: change?.replaced ?? '',
      rollout,
      container: container.name,
    };
  }

  async change(
    name: string,
    { version: expected, container: changed }: Group,
    changes: VariableChanges,
    calls: WriteCalls,
  ): Promise<void> {
    // Azure has no conditional write, so the time between the last read and the write must be short.
    const group = await this.#read(name, calls);
    if (group === null || this.#versionOf(group) !== expected) throw changedMeanwhile(name);
    if (changed === null) throw new TargetError('refused', containerProblem(name, group, this.#target.container));
    const state = group.properties.instanceView?.state ?? '';
    if (['Stopped', 'Succeeded', 'Failed'].includes(state)) {
      const next = 'start it or create it again, then run `env-cli mirror retry`';
      throw new TargetError(
        'refused',
        `the container group ${name} does not run (${state}), and Azure changes only groups that run: ${next}`,
      );
    }
    const definition = definitionOf(group);
    const { containers } = definition.properties;
    const body = {
      ...definition,
      properties: {
        ...definition.properties,
        containers: containers.map((each) => (each.name === changed ? this.#changed(each, changes, expected) : each)),
      },
    };
    const hidden = hiddenIn(body);
    if (hidden.length > 0) throw new TargetError('refused', hiddenProblem(name, hidden, containerOf(body, changed)!));
    await writeCall(calls, `writing the container group ${name}`, (signal) =>
      this.#client.send({ method: 'PUT', path: `${groups}/${encodeURIComponent(name)}`, version, body, signal }),
    );
  }

  async *list(calls: ReadCalls): AsyncGenerator<{ readonly name: string } & Pick<Group, 'variables'>> {
    for await (const group of this.#client.list<ContainerGroup>(groups, version, calls)) {
      const container = containerOf(group, this.#target.container);
      // The mirror has written to no other group.
      if (container !== null) yield { name: group.name!.toLowerCase(), variables: variablesOf(container) };
    }
  }

  async close(): Promise<void> {}

  async #read(name: string, calls: ReadCalls): Promise<ContainerGroup | null> {
    const group = await readCall(calls, `reading the container group ${name}`, (signal) =>
      this.#client.find<ContainerGroup>({ method: 'GET', path: `${groups}/${encodeURIComponent(name)}`, version, signal }),
    );
    if (group !== null && !Array.isArray(group.properties?.containers))
      throw new TargetError('unavailable', `Azure returned no containers of the container group ${name}`);
    return group;
  }

  #versionOf(group: ContainerGroup): string {
    return fingerprintOf(definitionOf(group), this.#hash);
  }

  #changed(container: Container, changes: VariableChanges, replaced: string): Container {
    const entries = changedList<EnvironmentVariable>(container.properties.environmentVariables ?? [], changes, (name, value) =>
      // Markers must be readable, and an empty value is no secret.
      this.#target.hasPlainValues || name.startsWith(markerPrefix) || value === ''
        ? { name, value }
        : { name, secureValue: value },
    );
    const written = { ...container, properties: { ...container.properties, environmentVariables: entries } };
    const record = recordOf(comparedOf(written), { replaced, writtenMs: this.#nowMs() }, this.#hash);
    const others = entries.filter(({ name }) => name !== record.name);
    const environmentVariables = record.value === null ? others : [...others, { name: record.name, value: record.value }];
    return { ...written, properties: { ...written.properties, environmentVariables } };
  }
}

/** The parts of a container that decide whether its program starts. Image and command have names that no variable can have. */
function comparedOf(container: Container): Variables {
  const { image = '', command } = container.properties;
  return new Map([...variablesOf(container), [':image', image], [':command', JSON.stringify(command ?? [])]]);
}

/** The container with this name. Without a name it is the only one, or the one with variables of mirrors. Null: there is none. */
function containerOf({ properties: { containers } }: ContainerGroup, name: string): Container | null {
  if (name !== '') return containers.find((each) => each.name === name) ?? null;
  const candidates = containers.length === 1 ? containers : containers.filter(isMirrored);
  return candidates.length === 1 ? candidates[0]! : null;
}

function isMirrored(container: Container): boolean {
  return [...variablesOf(container).keys()].some((name) => name.startsWith(markerPrefix));
}

function containerProblem(group: string, { properties: { containers } }: ContainerGroup, name: string): string {
  const names = containers.map((each) => each.name).join(', ');
  const problem = name === '' ? 'several containers' : `no container ${name}`;
  return `the container group ${group} has ${problem}: create a mirror with --container and one of ${names}`;
}

function hiddenProblem(group: string, hidden: readonly string[], container: Container): string {
  const lost = new Set((container.properties.environmentVariables ?? []).filter(isHidden).map(({ name }) => name));
  const other = markersIn(variablesOf(container)).find(({ names }) => names.some((name) => lost.has(name)));
  if (other !== undefined) {
    const next = 'create their mirrors with --plain-values, or use another container group';
    return `the container group ${group} also has hidden variables of the environment ${other.stamp.environment}, and Azure does not return them for a write. Two environments cannot both have hidden variables in a group: ${next}`;
  }
  const next = 'use references to Key Vault, managed identities or plain values for them, or another container group';
  return `the container group ${group} has values that Azure does not return, and a write would lose them: ${hidden.join(', ')}. To mirror to it, ${next}`;
}

/** What became of the last operation ("Azure Container Instances states"), and whether the program runs since then. */
function rolloutOf(
  { properties }: ContainerGroup,
  { name, properties: { instanceView } }: Container,
  nowMs: number,
): WorkloadRollout {
  const { provisioningState = 'unknown', restartPolicy } = properties;
  if (properties.instanceView?.state === 'Stopped') return unchecked('it is stopped');
  // Azure moves the group after a fault of its own.
  if (['Unhealthy', 'Repairing'].includes(provisioningState)) return unchecked('Azure repairs it');
  if (provisioningState === 'Failed') return { state: 'failed', progress: 'Azure could not start it' };
  if (provisioningState !== 'Succeeded') return { state: 'progressing', progress: `its state is ${provisioningState}` };
  const { state, startTime, exitCode = 0 } = instanceView?.currentState ?? {};
  if (state === 'Terminated' && exitCode !== 0) {
    const progress = `the container ${name} ended with code ${exitCode}`;
    return { state: restartPolicy === 'Never' ? 'failed' : 'progressing', progress };
  }
  if (state === 'Waiting') return { state: 'progressing', progress: `the container ${name} waits for its next start` };
  // A program that crashes again and again runs for a short time in between.
  const isNew = state === 'Running' && startTime !== undefined && nowMs - Date.parse(startTime) < settleMs;
  return isNew
    ? { state: 'progressing', progress: `the container ${name} has just started` }
    : { state: 'healthy', progress: 'it runs' };
}
