import { afterAll, afterEach, beforeAll, describe } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { LocalCluster } from '../support/cluster.ts';
import { KmsProxy } from '../support/kms-proxy.ts';

const moto = emulatorOrSkip('moto');

let emulator: RunningEmulator;
export let kms: KmsProxy;
export let cluster: LocalCluster;
/** The holder in AWS KMS. */
export let holder: string;
let flags: readonly string[];

/** Sets the flags for the master key at the next start of a member. */
export function setKeyFlags(...next: readonly string[]): void {
  flags = next;
}

export async function createKey(): Promise<string> {
  const { KeyMetadata } = await kms.administer<{ KeyMetadata: { Arn: string } }>('CreateKey', {});
  return `aws:${KeyMetadata.Arn}`;
}

/** The emulator finds keys only by their id in some calls. */
export function keyIdOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1);
}

export async function startCluster(memberCount: number): Promise<void> {
  cluster = await LocalCluster.create({
    memberCount,
    env: { ...emulator.clientEnv, AWS_ENDPOINT_URL: kms.endpoint },
    masterKeyFlags: () => flags,
    flags: ['--log-segment-size=1MiB', '--reserve-size=1MiB'],
  });
  for (const { id } of cluster.members) cluster.startMember(id);
  await cluster.ready();
}

export async function restart(ids: readonly number[] = cluster.members.map(({ id }) => id)): Promise<void> {
  for (const id of ids) await cluster.end(id, 'SIGKILL');
  for (const id of ids) {
    cluster.member(id).log = '';
    cluster.startMember(id);
  }
}

export function waits(id: number): boolean {
  return cluster.member(id).log.includes('waiting for the master key');
}

/** Runs `tests` with an emulator of AWS KMS, and closes the cluster of each test. */
export function describeKms(tests: () => void): void {
  (moto === null ? describe.skip : describe)('a master key in AWS KMS', () => {
    beforeAll(async () => {
      emulator = await RunningEmulator.start(moto!);
      kms = await KmsProxy.to(emulator.endpoint);
      holder = await createKey();
    });
    afterEach(async () => cluster.close());
    afterAll(async () => {
      await kms?.close();
      await emulator?.stop();
    });
    tests();
  });
}
