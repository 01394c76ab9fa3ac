import { until } from '@env-cli/support/testing';

import { type DockerEngine, testImage } from '../../../../../../test/support/docker-engine.ts';
import type { Service } from '../services.ts';

/** Prints the secrets and configs of a task when it starts. A task with a value `broken` ends at once. */
const script = `
  trap 'exit 0' TERM
  cd /run/secrets 2>/dev/null || cd /run/configs
  echo "started $(busybox cat *)"
  busybox grep -q broken * && exit 1
  while :; do busybox sleep 0.1; done
`;

interface Task {
  readonly ID: string;
  readonly Status: { readonly State: string };
}

interface Used {
  readonly id: string;
  readonly name: string;
}

/**
 * Times for which the engine observes a new task, in milliseconds. An update succeeds after this time. It fails only if the engine notices the end
 * of the task within this time, which can take seconds on a busy machine.
 */
export const monitorMsOf = {
  /** All updates of the service succeed. */
  success: 300,
  /** All updates fail. The time is longer than any test. */
  failure: 3_600_000,
  /** An update fails, and a later one succeeds. This is not ideal, because the first one depends on the speed of the machine. */
  both: 10_000,
} as const;

/** What a test says about a service. */
export interface TestService {
  /** The secrets by their file names in the container. */
  readonly secrets: Readonly<Record<string, Used>>;
  readonly failureAction?: 'pause' | 'rollback' | 'continue';
  readonly mode?: object;
  /** A shell command. A task runs when it succeeds. */
  readonly healthcheck?: string;
  /** How the updates of the service end. Defaults to `success`. */
  readonly updates?: keyof typeof monitorMsOf;
}

/** Services of real tasks. Their updates are quick, because each task is observed only for a short time. */
export class TestServices {
  readonly #engine: DockerEngine;

  constructor(engine: DockerEngine) {
    this.#engine = engine;
  }

  async create(name: string, service: TestService): Promise<void> {
    const {
      secrets,
      failureAction = 'pause',
      mode = { Replicated: { Replicas: 1 } },
      healthcheck = null,
      updates = 'success',
    } = service;
    const References = Object.entries(secrets).map(([file, used]) => ({
      SecretID: used.id,
      SecretName: used.name,
      File: { Name: file, UID: '0', GID: '0', Mode: 0o444 },
    }));
    const isJob = !('Replicated' in mode);
    // The engine needs 3 seconds to stop a task. With this order, an update does not wait for that.
    const RollbackConfig = { Parallelism: 0, Monitor: monitorMsOf.success * 1e6, Order: 'start-first' };
    const UpdateConfig = { ...RollbackConfig, Monitor: monitorMsOf[updates] * 1e6, FailureAction: failureAction };
    const spec = {
      Name: name,
      Labels: { team: 'shop' },
      Mode: mode,
      TaskTemplate: {
        ContainerSpec: {
          Image: testImage,
          Command: ['/bin/busybox', 'sh', '-c', isJob ? 'busybox cat /run/secrets/*' : script],
          Env: ['THEIRS=stays'],
          TTY: true,
          ...(healthcheck === null
            ? {}
            : { Healthcheck: { Test: ['CMD', '/bin/busybox', 'sh', '-c', healthcheck], Interval: 1e8, Retries: 1e6 } }),
          Secrets: References,
        },
        Networks: [{ Target: 'host' }],
        RestartPolicy: { Condition: isJob ? 'none' : 'any', Delay: 100_000_000 },
      },
      ...(isJob ? {} : { UpdateConfig, RollbackConfig }),
    };
    await this.#engine.call('POST', '/services/create', spec);
    while ((await this.started(name)).length === 0);
  }

  async get(name: string): Promise<Service> {
    return (await this.#engine.call<Service>('GET', `/services/${name}?status=true`))!;
  }

  /** Changes a service as another program would. */
  async change(name: string, edit: (spec: any) => unknown): Promise<void> {
    const { Version, Spec } = await this.get(name);
    edit(Spec);
    await this.#engine.call('POST', `/services/${name}/update?version=${Version.Index}`, Spec);
  }

  /** The content with which each task of a service started, in their order. */
  async started(name: string): Promise<readonly string[]> {
    return this.#printed(`/services/${name}`);
  }

  /** Waits until exactly one task of a service runs, with the given content. A task prints its content after the engine reports that it runs. */
  async untilRunning(name: string, content: string): Promise<void> {
    const filters = JSON.stringify({ service: [name], 'desired-state': ['running'] });
    const path = `/tasks?${new URLSearchParams({ filters }).toString()}`;
    await until(async () => {
      const tasks = (await this.#engine.call<readonly Task[]>('GET', path)) ?? [];
      const running = tasks.filter(({ Status }) => Status.State === 'running');
      const printed = await Promise.all(running.map(({ ID }) => this.#printed(`/tasks/${ID}`)));
      return tasks.length === 1 && printed.flat().join() === content;
    });
  }

  /** Waits until the engine reports a state of the last update. */
  async untilState(name: string, state: string): Promise<void> {
    await until(async () => (await this.get(name)).UpdateStatus?.State === state);
  }

  /** Waits until the engine updates no service. It has events for tasks, but none for the end of an update. */
  async settled(): Promise<void> {
    await until(async () => {
      const all = (await this.#engine.call<readonly Service[]>('GET', '/services')) ?? [];
      return !all.some(({ UpdateStatus }) => /^(updating|rollback_started)$/.test(UpdateStatus?.State ?? ''));
    });
  }

  async remove(): Promise<void> {
    for (const { ID } of (await this.#engine.call<readonly Service[]>('GET', '/services')) ?? []) {
      await this.#engine.call('DELETE', `/services/${ID}`);
    }
  }

  async #printed(path: string): Promise<readonly string[]> {
    const output = (await this.#engine.call<string>('GET', `${path}/logs?stdout=true&timestamps=true`)) ?? '';
    const lines = output.split('\r\n').filter((line) => line !== '');
    return lines.toSorted().map((line) => line.replace(/^\S+ (started )?/, ''));
  }
}
