/** Permission bits that a private key file must not have: all permissions of the group and of others. */
const ownersOnly = 0o077;
/** The same, but the group may read. */
const groupMayRead = 0o037;

/**
 * True if other users cannot read a key file. `mode` and `uid` are those of `fs.Stats`.
 *
 * As in libpq, the group may read a file that root owns. systemd credentials and Kubernetes Secrets belong to root and have mode
 * 0440, and the process that needs them runs as another user.
 */
export function isKeyFilePrivate({ mode, uid }: { readonly mode: number; readonly uid: number }): boolean {
  // Windows reports the mode 0666. The access list of the folder protects the file there.
  if (process.platform === 'win32') return true;
  return (mode & (uid === 0 ? groupMayRead : ownersOnly)) === 0;
}
