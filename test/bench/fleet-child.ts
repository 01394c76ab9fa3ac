// Many clients of the SDK with default options, which all start in the same turn. Each follows one environment.

import type { Live } from '@env-cli/client';

import { sdkOf } from './build.ts';
import { changedName, type FleetCommand, type FleetEvent, type FleetStart, secretsOf } from './fleet-messages.ts';

const { addresses, caFile, build } = JSON.parse(process.argv[2] ?? '') as FleetStart;
const { connect } = await sdkOf(build);
const notify = (event: FleetEvent): void => void process.send?.(event);

const followed: Live<Readonly<Record<string, string | undefined>>>[] = [];

async function start(token: string, environment: string): Promise<void> {
  const client = await connect(addresses, { tls: { caFile }, credentials: () => Promise.resolve(token) });
  const live = await client.live(environment).ready;
  if (Object.entries(secretsOf(environment)).some(([name, value]) => live.current[name] !== value))
    throw new Error(`${environment} lacks a value`);
  followed.push(live);
}

async function receive(live: (typeof followed)[number], value: string): Promise<void> {
  if (live.current[changedName] === value) return;
  for await (const _ of live) if (live.current[changedName] === value) return;
  throw new Error(`${live.name} has ended`);
}

async function execute(command: FleetCommand): Promise<void> {
  const beganMs = performance.now();
  const [tasks, timesMs, failures]: [Promise<unknown>[], number[], string[]] = [[], [], []];
  const add = (task: Promise<void>): number =>
    tasks.push(
      task.then(
        () => timesMs.push(performance.now() - beganMs),
        (error: unknown) => failures.push(String(error)),
      ),
    );
  if (command.kind === 'receive') for (const live of followed) add(receive(live, command.value));
  else for (const { token, environment } of command.programs) add(start(token, environment));
  await Promise.all(tasks);
  notify({ kind: 'done', timesMs, failures });
}

process.once('disconnect', () => process.exit(0));
process.on('message', (command: FleetCommand) => void execute(command));
notify({ kind: 'ready' });
