import { checkedCredentials } from './account-check.ts';
import type { AwsAccountAccess } from './aws-target.ts';
import { CachedCredentials } from './cached-credentials.ts';
import { type AwsSettings, ownCredentials } from './credentials.ts';
import { renewRejected } from './renew-rejected.ts';
import { RequestHandler } from './request-handler.ts';
import { roleCredentials } from './role-credentials.ts';

/** The part of the SDK clients that a session uses. */
interface SdkClient {
  readonly middlewareStack: { add(middleware: ReturnType<typeof renewRejected>, options: { readonly step: 'initialize' }): void };
  destroy(): void;
}

/** Creates the SDK clients of one mirror, with credentials for its account. */
export class AwsSession {
  readonly #common: ReturnType<typeof commonConfigOf>;
  readonly #credentials: CachedCredentials;
  readonly #closing: (() => void)[] = [];

  constructor(access: AwsAccountAccess, mirror: string, settings: AwsSettings) {
    this.#common = commonConfigOf(access, settings);
    const own = ownCredentials(settings);
    const credentials =
      access.roleArn === ''
        ? checkedCredentials(access.account, own, this.#common)
        : roleCredentials(access, mirror, own, this.#common);
    this.#credentials = new CachedCredentials(credentials.doing, credentials.source);
    this.#closing.push(() => credentials.close());
  }

  /** Creates a client. It makes one attempt per call, because the mirror worker decides about retries. */
  client<Client extends SdkClient>(
    Kind: new (config: ReturnType<typeof commonConfigOf> & { readonly credentials: CachedCredentials['provider'] }) => Client,
  ): Client {
    const client = new Kind({ ...this.#common, credentials: this.#credentials.provider });
    client.middlewareStack.add(renewRejected(this.#credentials), { step: 'initialize' });
    this.#closing.unshift(() => client.destroy());
    return client;
  }

  /** Releases the connections of all clients. */
  close(): void {
    for (const close of this.#closing) close();
  }
}

/** The configuration of all SDK clients. They make one attempt per call, because their callers decide about retries. */
export function commonConfigOf({ region }: Pick<AwsAccountAccess, 'region'>, { env, endpoint }: AwsSettings) {
  return { region, maxAttempts: 1, requestHandler: new RequestHandler(env), ...(endpoint === undefined ? {} : { endpoint }) };
}
