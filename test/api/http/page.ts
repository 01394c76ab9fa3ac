import { randomBytes } from 'node:crypto';

import type { HttpUser, WholeReply } from './requests.ts';

/** Calls like the console: with its binding, and with the cookies of its browser. */
export class Page {
  readonly cookies = new Map<string, string>();
  binding = randomBytes(32).toString('base64url');
  user: HttpUser;

  constructor(user: HttpUser) {
    this.user = user;
  }

  get headers(): Record<string, string> {
    const cookie = [...this.cookies].map((pair) => pair.join('=')).join('; ');
    return { 'sec-fetch-site': 'same-origin', 'x-env-cli': this.binding, cookie };
  }

  async call(name: string, request?: object | string, further: Record<string, string> = {}): Promise<WholeReply> {
    const reply = await this.user.call(name, request, { ...this.headers, ...further });
    for (const line of reply.headers['set-cookie'] ?? []) {
      const [key, value] = line.split(/[=;]/) as [string, string];
      if (line.includes('Max-Age=0;')) this.cookies.delete(key);
      else this.cookies.set(key, value);
    }
    return reply;
  }

  /** Returns the outcome if the call fails. */
  async principal(): Promise<string> {
    const { json, outcome } = await this.call('Access/WhoAmI');
    return (json['principal'] as string | undefined) ?? outcome;
  }
}
