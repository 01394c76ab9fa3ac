import { beforeAll, describe } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { KmsProxy } from '../../support/kms-proxy.ts';

const moto = emulatorOrSkip('moto');

interface KeyedCluster extends Cluster {
  readonly kms: KmsProxy;
  /** Kills and starts these members, by default all, and does not wait for them. */
  readonly restart: (ids?: readonly number[]) => Promise<void>;
  /** Restarts all members with other flags for the master key, and waits until they are ready. */
  readonly restartWith: (...keyFlags: readonly string[]) => Promise<void>;
  readonly waits: (id: number) => boolean;
}

interface KeyService {
  /** Returns the holder of a new key. */
  readonly createKey: () => Promise<string>;
  readonly startCluster: (members: number, keyFlag: string) => Promise<KeyedCluster>;
}

/** The emulator finds keys only by their id in some calls. */
export function keyIdOf(holder: string): string {
  return holder.slice(holder.lastIndexOf('/') + 1);
}

/** Runs `tests` with an emulator of AWS KMS. */
export function describeKms(tests: (service: KeyService) => void): void {
  (moto === null ? describe.skip : describe)('a master key in AWS KMS', () => {
    let emulator: RunningEmulator;
    let kms: KmsProxy;
    beforeAll(async () => {
      emulator = stoppedAtEnd(await RunningEmulator.start(moto!));
      kms = closedAtEnd(await KmsProxy.to(emulator.endpoint));
    });
    tests({
      createKey: async () => `aws:${(await kms.administer<{ KeyMetadata: { Arn: string } }>('CreateKey', {})).KeyMetadata.Arn}`,
      startCluster: (members, keyFlag) => useKeyedCluster(kms, emulator, members, [keyFlag]),
    });
  });
}

async function useKeyedCluster(
  kms: KmsProxy,
  { clientEnv }: RunningEmulator,
  members: number,
  flags: readonly string[],
): Promise<KeyedCluster> {
  const cluster = await useCluster({
    members,
    env: { ...clientEnv, AWS_ENDPOINT_URL: kms.endpoint },
    masterKeyFlags: () => flags,
  });
  const { processes } = cluster;
  const restart: KeyedCluster['restart'] = async (ids = processes.members.map(({ id }) => id)) => {
    for (const id of ids) await processes.end(id, 'SIGKILL');
    for (const id of ids) {
      processes.member(id).log = '';
      processes.startMember(id);
    }
  };
  return {
    ...cluster,
    kms,
    restart,
    restartWith: async (...keyFlags) => {
      flags = keyFlags;
      await restart();
      await processes.ready();
    },
    waits: (id) => processes.member(id).log.includes('waiting for the master key'),
  };
}
