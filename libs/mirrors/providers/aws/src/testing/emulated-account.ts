import { type Emulator, RunningEmulator } from '../../../../../../test/support/aws-emulators.ts';
import type { AwsTestEndpoint } from './aws-stores.ts';
import { FaultyProxy } from './faulty-proxy.ts';
import type { Statement } from './policy.ts';

/** An emulator in which mirrors have only the permissions of a policy. Other programs have all. */
export interface EmulatedAccount extends AwsTestEndpoint {
  readonly proxy: FaultyProxy;
  readonly emulator: RunningEmulator;
  /** The environment variables of members that call the proxy. */
  readonly memberEnv: Readonly<Record<string, string>>;
  close(): Promise<void>;
}

export async function startAccount(
  found: Extract<Emulator, { python: string }>,
  policy: readonly Statement[],
): Promise<EmulatedAccount> {
  const emulator = await RunningEmulator.start(found);
  const proxy = await FaultyProxy.before(emulator.port);
  proxy.policy = policy;
  return {
    account: emulator.account,
    region: 'eu-west-1',
    endpoint: emulator.endpoint,
    proxy,
    emulator,
    memberEnv: { ...emulator.clientEnv, AWS_ENDPOINT_URL: proxy.endpoint },
    async close() {
      await proxy.close();
      await emulator.stop();
    },
  };
}
