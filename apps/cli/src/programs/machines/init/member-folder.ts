import type { Credential } from '@env-cli/certificates';

import type { FolderEdits } from '../../../cluster-folder/cluster-folder.ts';

interface NewMember {
  readonly id: number;
  /** The content of `member.toml`. */
  readonly configuration: string;
  readonly credential: Credential;
  /** The files that all members have in common, by name. */
  readonly shared: Readonly<Record<string, string>>;
}

/** The plain files of a folder `member-N`, and the copy of its certificate in `certs`. */
export function memberEdits({ id, configuration, credential: { certificate, key }, shared }: NewMember): FolderEdits {
  const files = { ...shared, 'member.toml': configuration, 'member.pem': certificate, 'member-key.pem': key };
  return {
    ...Object.fromEntries(Object.entries(files).map(([name, text]) => [`member-${id}/${name}`, text])),
    [`certs/member-${id}.pem`]: certificate,
    [`certs/member-${id}-key.pem`]: key,
  };
}
