import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect, EnvCliError, type Mirror } from '@env-cli/client';

import { cloudEnvironment, cloudScanMs } from './cloud-example.ts';
import { changedValue, type Cloud, cloudStores } from './cloud-messages.ts';
import { ownCommand } from './own-command.ts';
import { cloudsDirectory, defaultDataDir } from './settings.ts';
import { askControl } from './trial-control.ts';

/** Several scans, also after the wait of a new leader. */
const repairMsMax = 90_000;
const pollMs = 500;

type Print = (line: string) => Promise<void>;

/** Changes a value in a store of a running trial, and follows its repair. Returns the problem, or null. */
export async function driftTrial(
  cloud: Cloud | undefined,
  print: Print,
  dataDir: string = defaultDataDir,
): Promise<string | null> {
  const directory = cloudsDirectory(dataDir);
  const running = await askControl(directory, '');
  if (running === null)
    return `no trial with clouds runs in ${resolve(dataDir)}. Start one in a clone with 'npm start -- --clouds', or name its --data-dir`;
  const client = await connect(running.names, { lazy: true });
  try {
    const { mirrors } = await client.mirrors.list();
    const usable = mirrors.filter(({ name, target }) => cloudStores[name as Cloud]?.provider === target.provider);
    const mirror = usable.find(({ name }) => name === (cloud ?? name));
    if (mirror !== undefined) return await drift(client, mirror, directory, print);
    const next = usable.length === 0 ? 'Start the trial again' : `Use one of ${usable.map(({ name }) => name).join(', ')}`;
    return `the trial has no mirror ${cloud ?? 'to its stores'}. ${next}`;
  } catch (error) {
    if (error instanceof EnvCliError) return error.message;
    throw error;
  } finally {
    await client.close();
  }
}

async function drift(client: Client, mirror: Mirror, directory: string, print: Print): Promise<string | null> {
  const { name } = mirror;
  const { title } = cloudStores[name as Cloud];
  const stored = async () => (await client.clouds.get({ mirror: name }, cloudEnvironment, { view: 'full' })).variables;
  const variables = await stored();
  const before = variables.find((each) => each.name === 'LOG_LEVEL') ?? variables[0];
  const push = `${ownCommand()} cloud sync push --mirrors ${name} --overwrite`;
  if (before === undefined) return `${title} has no variable of ${cloudEnvironment}. Start the trial again`;
  if (before.value === changedValue) return `${before.key} is already changed. Repair it first: ${push}`;
  const status = `${ownCommand()} mirror status ${name}`;
  if (!(await isSynced(client, name)))
    return `the mirror ${name} has not delivered ${cloudEnvironment}, so nothing was changed. See '${status}'`;
  if ((await askControl(directory, `${name} ${before.key}`))?.isDone !== true)
    return `${before.key} could not be changed in ${title}. Start the trial again`;
  await print(`Another program has set ${before.key} to ${changedValue} in the imitation of ${title}.`);

  if (mirror.paused) await print(`The mirror is paused. To let it continue: ${ownCommand()} mirror resume ${name}`);
  else if (mirror.drift === 'import') await print(`The mirror imports this value into ${cloudEnvironment} at its next scan.`);
  else if (mirror.drift === 'report') await print(`The mirror only reports drift. To repair it: ${push}`);
  else if ((mirror.scanIntervalMs ?? Infinity) > cloudScanMs)
    await print(`The mirror repairs it at its next scan. To repair it now: ${push}`);
  else {
    const isChanged = async () => (await stored()).some(({ key, value }) => key === before.key && value === changedValue);
    for (const untilMs = performance.now() + repairMsMax; await isChanged(); await pause(pollMs)) {
      if (performance.now() > untilMs) return `the drift was not repaired within ${repairMsMax / 1000} s. See '${status}'`;
    }
    await print(`The mirror ${name} has found the drift, and restored the value.`);
  }
  return null;
}

async function isSynced(client: Client, mirror: string): Promise<boolean> {
  for await (const { environment, state } of client.mirrors.status(mirror))
    if (environment === cloudEnvironment) return state === 'synced';
  return false;
}
