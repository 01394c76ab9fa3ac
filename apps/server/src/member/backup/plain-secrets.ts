import {
  ChangeReader,
  EnvironmentReader,
  nameOfKey,
  namespaceOfKey,
  partsOf,
  readLive,
  type Revision,
  type VariableCursor,
} from '@env-cli/keyspace';
import { BackupReader } from '@env-cli/snapshot-file';

const anyPosition = { revision: 0 as Revision, ordinal: 0 };

/** Rejects if an environment or the history in a backup has a secret from before the cluster got its master key. */
export async function refusePlainSecrets(path: string): Promise<void> {
  const reader = await BackupReader.open(path);
  try {
    for await (const rows of reader.rows())
      for (const { table, key, value } of rows) {
        if (table === 'environments' && hasPlainSecret(readLive(namespaceOfKey(key), nameOfKey(key), value)))
          throw new Error("some secrets are not encrypted yet. See the progress with 'env-cli cluster keys'");
        if (table === 'changes' && revealsSecret(new ChangeReader(anyPosition, value)))
          throw new Error("the history contains secrets that are not encrypted. Remove it with 'env-cli cluster compact'");
      }
  } finally {
    await reader.close();
  }
}

function revealsSecret(change: ChangeReader): boolean {
  for (const { before, after } of change.variableChanges()) if (isPlainSecret(before) || isPlainSecret(after)) return true;
  const { namespace, name, propertiesAfter, keyframeContent } = change;
  return hasPlainSecret(keyframeContent && new EnvironmentReader(namespace, name, propertiesAfter, keyframeContent));
}

function hasPlainSecret(environment: EnvironmentReader | null): boolean {
  for (const cursor = environment?.variables(); cursor?.next();) if (isPlainSecret(cursor)) return true;
  return false;
}

function isPlainSecret(cursor: VariableCursor | null): boolean {
  if (cursor === null || cursor.hash === null) return false;
  return partsOf(cursor.variable()).some(({ hash, value }) => hash !== null && value.kind === 'plain' && value.bytes.length > 0);
}
