import type { S3ServiceException } from '@aws-sdk/client-s3';
import { bucketError } from '@env-cli/provider-common';

import { denyingPolicy, isCredentialError, nameOfError, targetErrorOf } from './failure.ts';

const seePermissions = 'See docs/guide/backup.md, Permissions';

const causesByName: Readonly<Record<string, string>> = {
  NoSuchUpload: 'the store has discarded the upload. Check the rule of the bucket for incomplete uploads',
  InvalidAccessKeyId: 'the store does not know the access key. See docs/guide/backup.md, Credentials',
  InvalidObjectState: 'the object is archived. Restore it with the tools of the store first',
};

/** IAM User Guide, "Troubleshoot access denied error messages". Other accounts and compatible stores get only "Access Denied". */
const deniedAction = /not authorized to perform:? ((?:s3|kms):[A-Za-z]{1,64})\b/;

/** Converts the error of a call. `otherCause` is what else can deny it, besides a missing `permission`. */
export async function explained<T>(permission: string, call: Promise<T>, otherCause = ''): Promise<T> {
  try {
    return await call;
  } catch (error) {
    const status = (error as Partial<S3ServiceException>).$metadata?.httpStatusCode ?? 0;
    if (status < 300 || isCredentialError(error)) throw targetErrorOf(error, permission);
    const name = nameOfError(error);
    if (name.startsWith('KMS.')) {
      const cause = "the KMS key cannot be used. Check backup.s3_kms_key or the bucket's key, and its state and region";
      throw bucketError(permission, status, name.replace('.', ''), cause);
    }
    if (name !== 'AccessDenied')
      throw bucketError(permission, status, name, Object.hasOwn(causesByName, name) ? causesByName[name] : undefined);
    const { message } = error as Error;
    const action = deniedAction.exec(message)?.[1];
    const policy = denyingPolicy.exec(message)?.[1];
    const cause = policy === undefined ? 'the credentials lack this permission' : `${policy} denies it`;
    const isCertain = action !== undefined && (action !== permission || policy === undefined);
    const sentences = [cause, ...(isCertain || otherCause === '' ? [] : [otherCause]), seePermissions];
    throw bucketError(action ?? permission, status, name, sentences.join('. '));
  }
}
