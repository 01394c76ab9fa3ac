import { generateKeyPairSync } from 'node:crypto';
import { EnvCliError, type NewKeyHolder } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';

/** `env-cli cluster keys add`. */
export async function addHolder(invocation: Invocation, name: string): Promise<void> {
  if (name.startsWith('recovery:')) await addRecoveryKey(invocation, name);
  else await withClient(invocation, (client) => client.cluster.addKeyHolder({ name }));
  await printMessage(invocation.io, `${name} can decrypt the master key from now on.`);
}

/** `env-cli cluster keys remove`. */
export async function removeHolder(invocation: Invocation, name: string, force: boolean): Promise<void> {
  const { masterKey } = await withClient(invocation, (client) => client.cluster.removeKeyHolder(name, { force }));
  await printMessage(
    invocation.io,
    `All data keys are encrypted with the new master key ${masterKey}. Keep ${name} as long as you keep earlier backups.`,
  );
}

/**
 * Creates a recovery key. The cluster receives only its public key.
 *
 * The key is printed only if the cluster has accepted it, or may have. A printed key must never be one that opens nothing.
 */
async function addRecoveryKey(invocation: Invocation, name: string): Promise<void> {
  const { x, d } = generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' });
  const holder: NewKeyHolder = { name, recoveryPublicKey: new Uint8Array(Buffer.from(x!, 'base64url')) };
  const printKey = async (): Promise<void> => {
    const privateKey = Buffer.from(d!, 'base64url').toString('base64');
    try {
      await printData(invocation.io, `# ${name}: a recovery key of env-cli. Keep it in a safe.\n${privateKey}\n`);
    } catch {
      const remove = `env-cli cluster keys remove ${shellWord(name)}`;
      throw refusedError(`the key of ${name} could not be printed, and is lost. Run '${remove}', and add it again.`);
    }
  };
  await withClient(invocation, async (client) => {
    try {
      await client.cluster.addKeyHolder(holder);
    } catch (error) {
      if (error instanceof EnvCliError && error.outcomeUnknown) {
        await printKey();
        await printMessage(invocation.io, `The printed key is valid only if 'env-cli cluster keys' lists ${name}.`);
      }
      throw error;
    }
    await printKey();
  });
}
