import { useMutation } from '@tanstack/react-query';
import { LogIn } from 'lucide-react';
import { type ReactNode, useEffect } from 'react';

import { logIn, loginRefusal, type LoginState, postLogin } from '../api/login.ts';
import { useStore } from '../base/store.ts';
import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Command } from '../controls/command.tsx';
import { fieldsOf, Input } from '../controls/fields.tsx';
import { Callout, Failure } from '../controls/states.tsx';
import { pending } from '../editing/pending.ts';

export function LoginCard({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  return (
    <div className="login stack">
      <span className="logo" />
      <h1>{title}</h1>
      {children}
    </div>
  );
}

export function Login({ state: { mode, issuers }, title }: { readonly state: LoginState; readonly title: string }): ReactNode {
  const [refusal, { size }] = [useStore(loginRefusal), useStore(pending)];
  const withToken = useMutation({
    mutationFn: (form: HTMLFormElement) => logIn('token', { token: fieldsOf(form)('token').trim() }),
  });
  return (
    <LoginCard title={title}>
      {size > 0 && <Callout tone="neutral">Log in as the same user to keep {counted(size, 'pending change')}.</Callout>}
      <Failure error={withToken.error ?? refusal} />
      {mode === 'login' ? (
        <>
          {issuers.map((issuer, at) => (
            // A second window, so that this one keeps its pending changes.
            <Button
              key={issuer}
              look={at === 0 ? 'filled' : 'plain'}
              icon={LogIn}
              onClick={() => open(`/ui/login?${new URLSearchParams({ issuer })}`, '_blank', 'popup,width=520,height=680')}
            >
              Log in with {issuer}
            </Button>
          ))}
          {issuers.length > 0 && <p className="divider">or</p>}
          <form
            className="stack tight"
            onSubmit={(event) => {
              event.preventDefault();
              withToken.mutate(event.currentTarget);
            }}
          >
            <Input label="Access token" name="token" className="mono concealed" required />
            <Button type="submit" look={issuers.length === 0 ? 'filled' : 'plain'}>
              Log in with the token
            </Button>
          </form>
        </>
      ) : (
        <>
          <p className="muted">
            {mode === 'local'
              ? 'Each link works once. Open the newest link that this command has printed.'
              : 'This member has no login for browsers, because http.public_url is not set. This command opens the console with your identity.'}
          </p>
          <Command>env-cli console</Command>
        </>
      )}
    </LoginCard>
  );
}

async function continueLogin(): Promise<boolean> {
  const { pathname, search } = location;
  if (pathname === '/ui/login') {
    location.replace((await postLogin<{ url: string }>('start', { issuer: new URLSearchParams(search).get('issuer') })).url);
    return false;
  }
  history.replaceState(null, '', pathname);
  await logIn('finish', { query: search });
  close();
  return true;
}

/** The second window, before and after the pages of the issuer. */
export function LoginWindow(): ReactNode {
  const { data: isDone, error, mutate } = useMutation({ mutationFn: continueLogin });
  useEffect(() => mutate(), [mutate]);
  return (
    <LoginCard title={error ? 'The login failed' : isDone ? 'You are logged in' : 'Logging in…'}>
      <Failure error={error} />
      {(error ?? isDone) && <p className="muted">Close this window, and return to the console.</p>}
    </LoginCard>
  );
}
