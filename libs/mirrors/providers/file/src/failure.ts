import type { FailureClass } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

import { codeOf } from './disk.ts';

/** The class and explanation of file system errors. All other errors count as temporary. */
const failuresByCode: Readonly<Record<string, readonly [FailureClass, string]>> = {
  EACCES: ['refused', 'the member has no permission: change the owner or the mode, or run the member as another user'],
  EPERM: ['refused', 'it is not permitted'],
  EROFS: ['refused', 'the file system is read-only'],
  ENAMETOOLONG: ['refused', 'the name is too long for the file system'],
  ENOTDIR: ['refused', 'a part of the path is not a folder'],
  EISDIR: ['refused', 'a folder has the same name'],
  ELOOP: ['refused', 'the path is a symbolic link, and links are not followed'],
  EXDEV: ['refused', 'another file system is mounted inside the folder: create a separate mirror for it'],
  EEXIST: ['conflict', 'another program created it'],
  ENOENT: ['conflict', 'another program removed it'],
  ENOSPC: ['unavailable', 'the disk is full'],
  EDQUOT: ['unavailable', 'the disk quota is exhausted'],
  EMFILE: ['unavailable', 'the member has too many files open'],
  EIO: ['unavailable', 'the disk failed'],
};

/** Converts a file system error to a failure of the target. Returns other errors unchanged. */
export function targetErrorOf(error: unknown, doing: string): unknown {
  const code = codeOf(error);
  if (code === '') return error;
  if (code === 'EPERM' && process.platform === 'win32')
    return new TargetError('unavailable', `${doing}: another program has it open, or the member has no permission (${code})`);
  const [failureClass, text] = failuresByCode[code] ?? ['unavailable', 'the file system failed'];
  return new TargetError(failureClass, `${doing}: ${text} (${code})`);
}
