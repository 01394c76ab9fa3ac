import { withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';

const columns: readonly Column[] = [
  { title: 'DATA KEY', align: 'right' },
  { title: 'CREATED' },
  { title: 'SEALS TAKEN', align: 'right' },
  { title: 'STATE' },
];

/** `env-cli cluster keys`. */
export async function keys(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, ({ cluster }) => cluster.keys());
  if (await printAsData(invocation, response)) return;
  const { dataKeys, sealingDataKeyId, resealedDataKeyId, masterKey, masterKeysHere, masterKeyProblem, keyHolders } = response;
  const rows = dataKeys.map(({ id, createdTime, sealsTaken }) => [
    String(id),
    createdTime?.toISOString() ?? '',
    String(sealsTaken),
    id === sealingDataKeyId ? invocation.style.green('seals') : id < resealedDataKeyId ? 'for the past only' : '',
  ]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
  if (resealedDataKeyId < (dataKeys.at(-1)?.id ?? 0))
    await printMessage(
      invocation.io,
      'The leader is still encrypting secrets again. Until then, some can have an earlier key or none.',
    );
  const cipher = dataKeys.find(({ id }) => id === sealingDataKeyId)?.cipher;
  if (cipher !== undefined) await printMessage(invocation.io, `Data key ${sealingDataKeyId} uses the cipher ${cell(cipher)}.`);
  await printMessage(
    invocation.io,
    masterKey === ''
      ? 'The master key is managed by an external command.'
      : `The data keys are encrypted with the master key ${masterKey}.`,
  );
  if (keyHolders.length > 0)
    await printMessage(invocation.io, `These holders can decrypt the master key: ${keyHolders.join(', ')}.`);
  const newest = keyHolders.length === 0 ? masterKeysHere.at(-1) : undefined;
  if (newest !== undefined && !masterKeysHere.includes(masterKey))
    await printMessage(
      invocation.io,
      'This member lacks that key, and cannot start again. Copy the key file from another member.',
    );
  else if (newest !== undefined && newest !== masterKey)
    await printMessage(
      invocation.io,
      `A newer master key ${newest} is available. To use it, run 'env-cli cluster rotate-master-key'.`,
    );
  if (masterKeyProblem !== '')
    await printMessage(invocation.io, `${invocation.style.red('Master key')}: ${cell(masterKeyProblem)}.`);
}

/** `env-cli cluster rotate-data-key`. */
export async function rotateDataKey(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, (client) => client.cluster.rotateDataKey());
  if (await printAsData(invocation, response)) return;
  await printMessage(
    invocation.io,
    `Data key ${response.dataKeyId} will encrypt new secrets in a moment. Existing secrets are encrypted again in the background.\n` +
      'Earlier keys still decrypt older backups, the history until it is compacted, and conflicts between regions until they are settled. ' +
      'After a leak, see "If a key leaked" in docs/security/encryption.md.\n' +
      'If you seal values, take a new backup: a cluster that is restored from an older backup cannot open values for the new key.',
  );
}

/** `env-cli cluster rotate-master-key`. */
export async function rotateMasterKey(
  invocation: Invocation,
  { force, to }: { readonly force: boolean; readonly to: readonly string[] },
): Promise<void> {
  const response = await withClient(invocation, (client) => client.cluster.rotateMasterKey({ force, to }));
  if (await printAsData(invocation, response)) return;
  if (response.masterKey === '') await printMessage(invocation.io, 'All data keys are encrypted again.');
  else
    await printMessage(
      invocation.io,
      `All data keys are encrypted with the master key ${response.masterKey}. New backups need it, so keep a copy outside the machines. Keep older master keys for older backups.\nTo test the copy, run 'env-cli backup --now' and then 'env-cli backup drill' with the folder of the cluster, or with --from and --master-key-file.`,
    );
}
