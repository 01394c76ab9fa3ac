import { readFileSync } from 'node:fs';

import type { Lab } from '../deploy/machines/lab.ts';

export const jobMsMax = 900_000;
const killsMax = 60;

/** Installs three members of 0.4.0 from the folder `prod`, with the secret `PIN` in `shop`, and upgrades them. */
export async function installRelease(lab: Lab): Promise<void> {
  await lab.sh('env-cli-0.4.0 cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice && prod/install-all');
  await lab.sh('env-cli-0.4.0 create shop --secret PIN=4711 --timeout 1m');
  await lab.sh('env-cli cluster upgrade prod --allow-outage');
}

/** The checksums of the folder, of the contexts and of the files on the machines. */
export function checksums(lab: Lab): Promise<string> {
  return lab.sh('find prod config .disks/*/etc/env-cli/ -name package -prune -o -type f -exec sha256sum {} + | sort');
}

/**
 * Repeats a job until it succeeds, and kills it once at each step. A step counts again after the job has changed `file`, because
 * a job can restart the members twice. Returns the output of all runs.
 */
export async function killInEachRound(lab: Lab, line: string, file: string, afterKill: () => Promise<unknown>): Promise<string> {
  const steps = new Set<string>();
  const killsAt = (text: string): boolean =>
    text.startsWith('==> ') && steps.size < steps.add(text + readFileSync(lab.path(file), 'utf8')).size;
  let output = '';
  while (steps.size < killsMax) {
    const { exitCode, isKilled, stdout, stderr } = await lab.runUntil(line, killsAt);
    output += stdout + stderr;
    if (exitCode === 0) return output;
    if (!isKilled) break;
    await afterKill();
  }
  throw new Error(`${line} did not succeed: ${output}`);
}
