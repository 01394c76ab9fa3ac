import assert from 'node:assert/strict';

import type { Client, Role } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterEach, beforeAll, jest } from '@jest/globals';
import type { Browser } from 'playwright-core';

import { type LoginCluster, type MemberSettings, person, useLoginCluster } from '../../api/http/login-cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { journeyMsMax, launchChromium } from './browser.ts';
import { type Appearances, Visitor } from './visitor.ts';

/** One cluster with TLS and access control, and one browser. After each test, no visitor may have met a fault. */
export class Stage {
  site!: LoginCluster;
  #browser!: Browser;
  readonly #visitors: Visitor[] = [];
  readonly #appearances: Appearances;

  constructor(members = 3, appearances: Appearances = 'all', settingsOf?: () => Promise<MemberSettings>) {
    this.#appearances = appearances;
    jest.setTimeout(journeyMsMax);
    beforeAll(async () => {
      const settings = await settingsOf?.();
      [this.site, this.#browser] = await Promise.all([useLoginCluster(members, settings), launchChromium().then(closedAtEnd)]);
      await this.admin.access.change([{ give: { subject: person, role: 'admin', namespace: '*', environments: '' } }]);
    });
    afterEach(() => this.#endVisits());
  }

  get admin(): Client {
    return this.site.client;
  }

  stranger(route: string, options = { hasTouch: false }): Promise<Visitor> {
    return this.open(`${this.site.origins[0]}/ui${route}`, options);
  }

  async open(url: string, options = { hasTouch: false }): Promise<Visitor> {
    const visitor = await Visitor.open(this.#browser, url, { ...options, appearances: this.#appearances });
    this.#visitors.push(visitor);
    return visitor;
  }

  /** A user who has logged in at the issuer. The default one is an administrator. */
  async person(route: string, principal = person): Promise<Visitor> {
    const visitor = await this.stranger(route);
    this.site.issuer.email = principal.replace('corp:', '');
    await visitor.push('Log in with corp');
    await visitor.page.getByRole('navigation', { name: 'Main' }).getByText(principal).waitFor();
    return visitor;
  }

  /** A user with a pasted token and one role, on the page of its scope. */
  async holder(role: Role, scope: string): Promise<Visitor> {
    const service = `${scope.replace(/\/$/, '')}/${role}`;
    await this.admin.access.change([
      { give: { subject: `service:default/${service}`, role, namespace: 'default', environments: scope } },
    ]);
    const visitor = await this.stranger(`/environments/${scope}`);
    await visitor.fill('Access token', (await this.admin.identities.createToken(service)).token);
    await visitor.press('Enter');
    await visitor.sees(service);
    return visitor;
  }

  /** The stored values. That of a secret starts with `secret:`. */
  async stored(name: string): Promise<Record<string, string>> {
    const { environment } = await this.admin.environments.get(name, { view: 'full' });
    return Object.fromEntries(environment.variables.map((each) => [each.name, `${each.secret ? 'secret:' : ''}${each.value}`]));
  }

  /** Like {@link stored}, but only own variables, and a template as `template:` with its definition. */
  async defined(name: string): Promise<Record<string, string>> {
    const { environment } = await this.admin.environments.get(name, { view: 'full' });
    return Object.fromEntries(
      environment.variables
        .filter(({ origin }) => origin === undefined)
        .map(({ template, ...each }) => [
          each.name,
          `${(template ?? each).secret ? 'secret:' : ''}${template ? `template:${template.text}` : each.value}`,
        ]),
    );
  }

  /** The named secrets of each audited reveal by a holder of a token. Waits for `count` records. */
  async reveals(environment: string, count: number): Promise<string[]> {
    let found: string[] = [];
    await until(async () => {
      found = [];
      for await (const { records } of this.admin.access.audit({ verb: 'reveal', environment }))
        found.push(
          ...records.filter(({ principal }) => principal.startsWith('service:')).map(({ variables = [] }) => variables.join()),
        );
      return found.length >= count;
    }, 30_000);
    return found;
  }

  /** Approves the only open request of a scope, as the administrator. */
  async approve(scope: string): Promise<void> {
    const [request] = (await this.admin.requests.list({ scope }).pages().next()).value!.items;
    const approver = await this.person(`/requests/${request!.number}`);
    await approver.push('Approve');
    await approver.sees('Its write is revision');
  }

  async #endVisits(): Promise<void> {
    const visitors = this.#visitors.splice(0);
    const faults = await Promise.all(visitors.map((visitor) => visitor.faults()));
    const calls = await Promise.all(visitors.map((visitor) => visitor.revealingCalls()));
    await Promise.all(visitors.map(({ page }) => page.context().close()));
    assert.deepEqual(faults.flat(), []);
    assert.deepEqual(
      calls.flat().filter((method) => method !== 'Get' && method !== 'Show'),
      [],
    );
  }
}
