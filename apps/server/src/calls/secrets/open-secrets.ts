import { createSecretKey } from 'node:crypto';

import { readClusterIdentity } from '@env-cli/keyspace';

import type { Log } from '../../base/observability/log.ts';
import { StartRefused } from '../../base/options/exit-codes.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { token } from '../../base/providers.ts';
import type { Figures } from '../../base/services.ts';
import type { Member } from '../../member/member.ts';
import { readAtStart } from '../../member/read-at-start.ts';
import { KeyHolderChecks } from './key-holder-checks.ts';
import { Keyring } from './keyring.ts';
import { localReadNeed, readHeldKeyring } from './keyring-proposals.ts';
import { LeadershipTransfer } from './leadership-transfer.ts';
import { keysRefused, masterKeySourcesOf } from './master-key-options.ts';
import { Resealer } from './resealer.ts';
import { lockedSecrets, plainSecrets, type Secrets } from './secrets.ts';

/** The encryption of a member and the maintenance of its keys. */
export interface OpenedSecrets {
  readonly secrets: Secrets;
  /** Null if the member does not encrypt. */
  readonly keyring: Keyring | null;
  stop(): void;
  figures(): Figures;
}

export const OPENED_SECRETS = token<OpenedSecrets>('opened secrets');
/** Null if the member does not encrypt. */
export const KEYRING = token<Keyring | null>('keyring');

/**
 * Starts the encryption according to the options. Throws {@link StartRefused} if the cluster encrypts secrets and this member has
 * no master key. Such a member could not serve secrets, which would only become visible when it is the leader.
 *
 * Waits while no key service returns the master key. The member votes and replicates in the meantime. `onWaiting` receives the
 * problem.
 */
export async function openSecrets(
  member: Member,
  options: OptionValues,
  log: Log,
  { signal, onWaiting }: { readonly signal: AbortSignal; readonly onWaiting: (problem: string) => void },
): Promise<OpenedSecrets> {
  const sources = masterKeySourcesOf(options, member.identity.clusterId);
  if (sources === null) {
    if ((await readAtStart(member, readHeldKeyring)) !== null) {
      throw new StartRefused(
        'keys',
        'this cluster encrypts secrets, and this member has no master key. Set --master-key-file, --master-key-command or --master-key-kms as on the other members (docs/security/encryption.md)',
      );
    }
    const plain = options['security.plain_secrets'];
    if (plain) log.warn('this cluster stores secrets in plain text (--plain-secrets)');
    return {
      secrets: plain ? await plainSecretsOf(member) : lockedSecrets,
      keyring: null,
      stop: () => undefined,
      figures: () => ({}),
    };
  }
  const transfer = new LeadershipTransfer(member);
  const cipher = options['security.cipher'];
  let lastProblem = '';
  try {
    const keyring = await Keyring.open(member, {
      ...sources,
      onWaiting: (problem) => {
        if (problem !== lastProblem) log.warn({ problem }, 'waiting for the master key');
        lastProblem = problem;
        onWaiting(problem);
        transfer.begin();
      },
      dataKeyAgeMaxMs: options['security.data_key_age_max'],
      cipher,
      log,
      signal,
    });
    if (cipher !== 'auto' && cipher !== keyring.cipherOf(keyring.newestId))
      log.warn({ cipher }, "the data key has another cipher than security.cipher. 'env-cli cluster rotate-data-key' changes it");
    const resealer = new Resealer(member, keyring, { log });
    const checks = new KeyHolderChecks(member, sources.keyHolders, { log });
    const stop = (): void => {
      checks.stop();
      resealer.stop();
      keyring.stop();
      void sources.keyHolders.close();
    };
    const figures = (): Figures => ({ ...keyring.figures(), ...checks.figures(), secrets_resealed_total: resealer.resealed });
    return { secrets: keyring, keyring, stop, figures };
  } catch (error) {
    void sources.keyHolders.close();
    throw keysRefused(error);
  } finally {
    transfer.end();
  }
}

/** A new member learns the hash key only with the first entries or a snapshot. */
async function plainSecretsOf(member: Member): Promise<Secrets> {
  const secrets = { ...plainSecrets };
  const readKey = async (): Promise<void> => {
    // A read fails only while the member stops or replaces its state.
    const identity = await member.read(localReadNeed(), readClusterIdentity).catch(() => null);
    if (identity === null) return;
    secrets.hashKey = createSecretKey(identity.hashKey);
    for (const remove of removals) remove();
  };
  const removals = [member.onApplied(() => void readKey()), member.onStateReplaced(() => void readKey())];
  await readKey();
  return secrets;
}
