import { refusal } from '../failure.ts';
import type { Exchange, Route } from '../listener/exchange.ts';
import { isFromOutside } from '../listener/guards.ts';
import { contentTypeOf, readBody } from '../listener/request-body.ts';
import { parseObject } from '../methods/bounded-json.ts';

export interface LoginState {
  readonly mode: 'open' | 'local' | 'login' | 'unavailable';
  readonly loggedIn: boolean;
  readonly issuers: readonly string[];
  /** Present if the cluster has people of its own, and if they can use passkeys here. */
  readonly people?: true;
  readonly passkeys?: true;
  /** Absent if the login cannot be refreshed. */
  readonly refreshInMs?: number;
}

export interface Credentials {
  readonly token: string;
  /** End of the login in milliseconds since 1970. */
  readonly endMs: number;
}

/** `field` returns a string of the request. */
export type LoginAction = (exchange: Exchange, field: (name: string) => string) => object | Promise<object>;

/** A way in which a browser gets an identity. */
export interface Login {
  /** By the last segment of their paths. */
  readonly actions: Readonly<Record<string, LoginAction>>;
  stateOf(exchange: Exchange): LoginState | Promise<LoginState>;
  /** What the login adds to a call. Throws a `Failure` if the call must not reach the backend. */
  credentialsOf(exchange: Exchange): Credentials | null;
}

/** For a cluster that needs no login, or a member that offers none. */
export function noLogin(mode: 'open' | 'unavailable'): Login {
  return { actions: {}, stateOf: () => ({ mode, loggedIn: mode === 'open', issuers: [] }), credentialsOf: () => null };
}

/** How a client reaches the cluster. The console uses it in the commands that it proposes. */
interface ClusterAccess {
  readonly tls: boolean;
  readonly endpoint: string;
  /** The present certificates of the CAs that sign those of the members, as PEM. Empty if they are unknown. */
  readonly ca: () => string;
  /** Replaces both for a page that has come through a reverse proxy. */
  readonly publicUrl?: URL | null;
}

/** `POST /login/ACTION`. */
export function loginRoute(login: Login, cluster: ClusterAccess): Route {
  const wayOf = ({ request }: Exchange): Pick<ClusterAccess, 'endpoint' | 'ca'> =>
    cluster.tls && cluster.publicUrl && isFromOutside(request.headers)
      ? { endpoint: cluster.publicUrl.origin, ca: () => '' }
      : cluster;
  const state: LoginAction = async (exchange) => {
    const found = await login.stateOf(exchange);
    return { ...found, tls: cluster.tls, ...(found.loggedIn && { endpoint: wayOf(exchange).endpoint }) };
  };
  const ca: LoginAction = async (exchange) => ({ pem: (await login.stateOf(exchange)).loggedIn ? wayOf(exchange).ca() : '' });
  const actions = new Map(
    Object.entries<LoginAction>({ ...login.actions, state, ca }).map(([name, action]) => [`/login/${name}`, action]),
  );
  return {
    name: 'login',
    methods: ['POST'],
    matches: (path) => actions.has(path),
    serve: async (exchange) => {
      contentTypeOf(exchange, ['application/json']);
      const body = await parseObject(await readBody(exchange));
      const field = (name: string): string => {
        const value = body[name];
        if (typeof value !== 'string') throw refusal('INVALID_FIELD', `${name}: must be a string`);
        return value;
      };
      exchange.respondJson(200, await actions.get(exchange.path)!(exchange, field));
    },
  };
}
