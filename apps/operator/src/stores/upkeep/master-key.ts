import { randomBytes } from 'node:crypto';

import { Blocked } from '../blocked.ts';
import { masterKeyOf } from '../manifests/member-options.ts';
import { secrets } from '../resources.ts';
import type { Turn } from '../turn.ts';

const keyBytes = 32;

/** Creates the master key only before the first member exists. Another key could not decrypt the data. */
export async function ensureMasterKey({ kube, store, seen }: Turn): Promise<void> {
  const place = masterKeyOf(store);
  if (place === null) return;
  // The Secret has no label of the Store, so that no deletion by label makes the backups useless.
  const metadata = { namespace: store.metadata.namespace, name: place.name };
  const secret = await kube.get(secrets, metadata);
  if (secret?.data?.[place.key]) return;
  const isNew = seen.plan?.bootstrap === true && seen.sets.length === 0 && seen.claims.length === 0 && !store.spec.restoreFrom;
  if (secret || store.spec.masterKey || !isNew) {
    throw new Blocked(
      'MasterKeyMissing',
      `The Secret ${place.name} with the key ${place.key} is missing. Create it from your copy with --from-file=${place.key}=PATH. Members cannot start without it.`,
    );
  }
  await kube.create(secrets, { metadata, stringData: { [place.key]: `${randomBytes(keyBytes).toString('base64')}\n` } });
}
