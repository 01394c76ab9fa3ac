import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { allows, type Permission, type Statement } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';

/**
 * Enforces IAM policies in front of an emulator of S3. The actions are those of the Service Authorization Reference. Those of KMS
 * are from the references of `CreateMultipartUpload`, `UploadPart` and `GetObject`.
 */
export class S3PolicyProxy {
  /** The policy of each access key. */
  policies: Readonly<Record<string, readonly Statement[]>> = {};
  /** The KMS key of the bucket, or an empty string. */
  kmsKey = '';
  /** Whether a policy of the bucket denies uploads that do not name that key. */
  demandsKey = false;
  /** AWS explains a denial only within one account or organization. */
  explains = true;
  readonly used = new Set<string>();
  readonly #server = createServer((incoming, outgoing) => this.#handle(incoming, outgoing));
  readonly #storePort: number;

  constructor(storePort: number) {
    this.#storePort = storePort;
  }

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #handle(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { method, url: path, headers } = incoming;
    const denial = this.#denialOf(incoming);
    if (denial === null) {
      const call = request({ host: '127.0.0.1', port: this.#storePort, method, path, headers, agent: false }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode!, response.headers)),
      );
      incoming.pipe(call.on('error', () => outgoing.destroy()));
      return;
    }
    const message = this.explains
      ? `User: arn:aws:iam::111122223333:user/x is not authorized to perform: ${denial}`
      : 'Access Denied';
    incoming
      .resume()
      .on('end', () => outgoing.writeHead(403).end(`<Error><Code>AccessDenied</Code><Message>${message}</Message></Error>`));
  }

  #denialOf({ method = '', url = '', headers }: IncomingMessage): string | null {
    const { pathname, searchParams: query } = new URL(url, 'http://store');
    const policy = this.policies[/Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1] ?? ''] ?? [];
    const [action, ...ofKey] = actionsOf(method, query);
    const permissions: Permission[] = [
      { action, resource: `arn:aws:s3:::${pathname.replace(/^\/|\/$/g, '')}` },
      ...(this.kmsKey === '' ? [] : ofKey.map((each) => ({ action: each, resource: this.kmsKey }))),
    ];
    for (const permission of permissions) {
      if (!allows(policy, permission)) return `${permission.action} because no identity-based policy allows the action`;
      this.used.add(permission.action);
    }
    const namesKey =
      headers['x-amz-server-side-encryption'] === 'aws:kms' &&
      headers['x-amz-server-side-encryption-aws-kms-key-id'] === this.kmsKey;
    return this.demandsKey && query.has('uploads') && !namesKey
      ? `${action} with an explicit deny in a resource-based policy`
      : null;
  }
}

function actionsOf(method: string, query: URLSearchParams): [string, ...string[]] {
  if (method === 'DELETE') return [query.has('uploadId') ? 's3:AbortMultipartUpload' : 's3:DeleteObject'];
  if (method !== 'GET') return ['s3:PutObject', 'kms:GenerateDataKey', ...(query.has('uploadId') ? ['kms:Decrypt'] : [])];
  if (query.has('list-type')) return ['s3:ListBucket'];
  if (query.has('versions')) return ['s3:ListBucketVersions'];
  if (query.has('lifecycle')) return ['s3:GetLifecycleConfiguration'];
  return [query.has('versionId') ? 's3:GetObjectVersion' : 's3:GetObject', 'kms:Decrypt'];
}
