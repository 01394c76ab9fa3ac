import { QueryClientProvider, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { Router } from 'wouter';

import { useIdentity } from './api/identity.ts';
import { loadLoginState, logIn, loginRefusal, loginState } from './api/login.ts';
import { queries } from './api/queries.ts';
import { useWindowEvent } from './base/browser-state.ts';
import { routeBase } from './base/place.ts';
import { useStore } from './base/store.ts';
import { Modal } from './controls/dialog.tsx';
import { Failure } from './controls/states.tsx';
import { Login, LoginCard, LoginWindow } from './shell/login.tsx';
import { Shell } from './shell/shell.tsx';
import { applyTheme } from './shell/theme.ts';

/** Uses the one-time code in a link of `env-cli console`, and asks for the state of the login. */
async function start(): Promise<null> {
  const code = new URLSearchParams(location.hash.slice(1)).get('code');
  if (code !== null) {
    history.replaceState(null, '', location.pathname + location.search);
    await logIn('code', { code }).catch((error: unknown) => loginRefusal.set(error));
  }
  await loadLoginState();
  return null;
}

const shell = (
  <Router base={routeBase}>
    <Shell />
  </Router>
);

function Console(): ReactNode {
  const login = useStore(loginState);
  const started = useQuery({ queryKey: ['start'], queryFn: start, staleTime: Infinity });
  const identity = useIdentity({ polls: login?.loggedIn === true });
  useWindowEvent('hashchange', () => void started.refetch());
  if (login !== null && identity.data !== undefined) {
    // The screens stay behind the login, with all input.
    return (
      <>
        {shell}
        {!login.loggedIn && (
          <Modal label="Login" look="entrance" onClose={null}>
            <Login state={login} title="Your login has ended" />
          </Modal>
        )}
      </>
    );
  }
  const { error, refetch } = login === null ? started : identity;
  return (
    <main className="entrance">
      {login?.loggedIn === false ? (
        <Login state={login} title="Log in to env-cli" />
      ) : (
        error && (
          <LoginCard title="Cannot open the console">
            <Failure error={error} retry={refetch} />
          </LoginCard>
        )
      )}
    </main>
  );
}

applyTheme();
createRoot(document.querySelector('#console')!).render(
  <QueryClientProvider client={queries}>
    {['/ui/login', '/ui/callback'].includes(location.pathname) ? (
      <main className="entrance">
        <LoginWindow />
      </main>
    ) : (
      <Console />
    )}
  </QueryClientProvider>,
);
