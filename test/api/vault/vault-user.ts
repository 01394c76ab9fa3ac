import assert from 'node:assert/strict';

import type { HttpUser, Sent, WholeReply } from '../http/requests.ts';
import { mark } from './recipes.ts';

/** Sends the requests of a client of Vault. It fails if an error has another form than in Vault, or contains the planted secret. */
export class VaultUser {
  readonly token: string;
  readonly #user: HttpUser;

  constructor(user: HttpUser, token = 'trial') {
    this.#user = user;
    this.token = token;
  }

  /** `call` is a method and a path below `/v1/`. */
  async send(call: string, body?: object | string, headers: Sent['headers'] = {}): Promise<WholeReply> {
    const [method, path] = call.split(' ') as [string, string];
    const reply = await this.#user.send(`/v1/${path}`, {
      method,
      headers: { ...(this.token !== '' && { 'x-vault-token': this.token }), ...headers },
      ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    });
    if (reply.status === 200) return reply;
    assert.equal(Object.keys(reply.json).join(), 'errors');
    assert(!reply.text.includes(mark), `the error of ${method} contains the secret`);
    return { ...reply, outcome: `${reply.status} ${String(reply.json['errors']).split(':')[0]}` };
  }

  /** The values of an environment or the keys of a list. After an error: its status and reason. */
  async read(path: string): Promise<unknown> {
    const { status, json, outcome } = await this.send(`GET secret/${path}`);
    return status === 200 ? (json['data'].data ?? json['data'].keys) : outcome;
  }
}
