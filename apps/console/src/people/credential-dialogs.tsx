import type { PersonCredential } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { addPasskey, logInWithPasskey } from '../api/passkeys.ts';
import { readPeopleAgain } from '../api/people.ts';
import { FieldError, problemOf } from '../api/problem.ts';
import { deviceLabel } from '../base/device-label.ts';
import { Dialog } from '../controls/dialog.tsx';
import { type FormFields, Input } from '../controls/fields.tsx';
import { kindOf, usePlannedEnd } from './revocation.tsx';

export function EndDialog({
  credential,
  revoke,
}: {
  readonly credential: PersonCredential;
  readonly revoke: boolean;
}): ReactNode {
  const request = { id: credential.id, revoke };
  const { options, blocked, content } = usePlannedEnd(request);
  const submit = async (): Promise<void> => {
    await api.people.end({ ...request, ...options });
    await readPeopleAgain();
  };
  const action = revoke ? 'Revoke' : 'End';
  return (
    <Dialog title={`${action} this ${kindOf(credential)}?`} action={action} isDangerous blocked={blocked} onSubmit={submit}>
      <p>
        {revoke
          ? 'All that came from it ends too, and the open requests and approvals of these logins no longer count.'
          : 'Other logins and passkeys that came from it stay. If another user can have it, choose “It was stolen” instead.'}
      </p>
      {content}
    </Dialog>
  );
}

/** The rule of the member. It is checked first, because a device keeps a passkey that the member then refuses. */
const labelPattern = /^[\p{L}\p{N} .,:;'()@+_/-]*$/u;
const labelLengthMax = 64;

async function addNamedPasskey(fields: FormFields, hasPasskey: boolean): Promise<void> {
  const label = fields('label').trim();
  if (!labelPattern.test(label)) throw new FieldError('label', "Use only letters, digits, spaces and . , : ; ' ( ) @ + _ / -");
  await addPasskey(label).catch(async (error: unknown) => {
    if (!hasPasskey || problemOf(error).reason !== 'PASSKEY_UNPROVEN') throw error;
    await logInWithPasskey();
    await addPasskey(label);
  });
  await readPeopleAgain();
}

export function PasskeyDialog({ hasPasskey }: { readonly hasPasskey: boolean }): ReactNode {
  return (
    <Dialog title="Add a passkey" action="Add" onSubmit={(fields) => addNamedPasskey(fields, hasPasskey)}>
      <p>Your device asks for your fingerprint, face or PIN. You can then log in without a login link.</p>
      {hasPasskey && <p className="muted">You may first have to confirm it with one of your present passkeys.</p>}
      <Input label="Name of the device" name="label" required maxLength={labelLengthMax} defaultValue={deviceLabel} />
    </Dialog>
  );
}
