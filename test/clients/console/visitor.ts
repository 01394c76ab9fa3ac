import { join } from 'node:path';

import axe from 'axe-core';
import type { Browser, Locator, Page } from 'playwright-core';

/** A part of every secret in these tests and in the example data. */
export const secretMark = 'not-real';
const tabsMax = 120;
const waitMsMax = Number(process.env['CONSOLE_WAIT_MS'] ?? 60_000);
const desktop = { width: 1366, height: 768 };
const phone = { width: 390, height: 780 };
/** With a folder in this variable, each inspected screen is also saved. */
const pictureFolder = process.env['SCREENSHOTS'];

/** How screens are inspected: only in the light theme, or also in the dark one and at the width of a phone. */
export type Appearances = 'light' | 'all';

interface VisitOptions {
  readonly hasTouch?: boolean;
  readonly appearances?: Appearances;
}

/** A person with a browser profile of their own. The methods use only the keyboard. */
export class Visitor {
  readonly page: Page;
  readonly #origin: string;
  readonly #appearances: Appearances;
  readonly #faults: string[] = [];
  readonly #responses: Promise<string[]>[] = [];

  static async open(
    browser: Browser,
    url: string,
    { hasTouch = false, appearances = 'all' }: VisitOptions = {},
  ): Promise<Visitor> {
    const context = await browser.newContext({
      viewport: hasTouch ? phone : desktop,
      hasTouch,
      ignoreHTTPSErrors: true,
      reducedMotion: 'reduce',
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    context.setDefaultTimeout(waitMsMax);
    const visitor = new Visitor(await context.newPage(), new URL(url).origin, appearances);
    await visitor.page.goto(url);
    return visitor;
  }

  private constructor(page: Page, origin: string, appearances: Appearances) {
    this.page = page;
    this.#origin = origin;
    this.#appearances = appearances;
    page.on('pageerror', ({ message }) => this.#faults.push(message));
    page.on('console', (message) => /Content Security|Trusted/.test(message.text()) && this.#faults.push(message.text()));
    page.on('request', (request) => request.url().startsWith(`${origin}/`) || this.#faults.push(`request to ${request.url()}`));
    page.on('requestfinished', (request) => {
      if (request.method() !== 'POST') return;
      const body = request.response().then((response) => response!.body());
      // The browser drops the responses of a page that it has left.
      this.#responses.push(
        body.then(
          (bytes) => (bytes.includes(secretMark) ? [request.url().split('/').at(-1)!] : []),
          () => [],
        ),
      );
    });
  }

  /** Opens a route without a reload, like the back button. */
  async visit(route: string): Promise<void> {
    await this.page.locator('.shell').waitFor();
    await this.page.evaluate(`history.pushState(null, '', ${JSON.stringify(`${this.#origin}/ui${route}`)})`);
  }

  async press(...keys: readonly string[]): Promise<void> {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  /** Presses Tab until the element has the focus. */
  async reach(target: Locator): Promise<void> {
    for (let count = 0; count < tabsMax; count++) {
      const position = await target.evaluate(
        (element) => element.ownerDocument.activeElement.compareDocumentPosition(element) as number,
      );
      if (position === 0) return;
      const precedes = 2;
      await this.press(position & precedes ? 'Shift+Tab' : 'Tab');
    }
    throw new Error('the keyboard does not reach the element');
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true }).last();
  }

  /** A save stops at a warning that was not on screen yet. */
  #loadingReview(): Locator {
    return this.page.locator('.panel:has(.effects[aria-busy=true])');
  }

  async push(name: string | RegExp): Promise<void> {
    await this.button(name).first().waitFor({ state: 'attached' });
    await this.#loadingReview().getByRole('button', { name }).first().waitFor({ state: 'detached' });
    await this.reach(this.button(name).and(this.page.locator(':not([aria-disabled=true])')));
    await this.press('Enter');
  }

  async fill(label: string, value: string): Promise<void> {
    const named = { name: label, exact: true };
    // A field that completes names is a combobox.
    await this.reach(this.page.getByRole('textbox', named).or(this.page.getByRole('combobox', named)).last());
    await this.press('Control+a');
    await this.page.keyboard.insertText(value);
  }

  async tick(name: string): Promise<void> {
    await this.reach(this.page.getByRole('checkbox', { name }));
    await this.press('Space');
  }

  row(name: string): Locator {
    return this.page.getByRole('row').filter({ has: this.page.getByRole('rowheader', { name, exact: true }) });
  }

  /** Moves to the row of a variable with the arrow keys. */
  async select(name: string): Promise<void> {
    const index = Number(await this.row(name).getAttribute('aria-rowindex'));
    await this.reach(this.page.getByRole('grid'));
    await this.press('Home', ...Array.from({ length: index - 2 }, () => 'ArrowDown'));
  }

  /** Opens the editor of a variable and types, without a confirmation. */
  async type(name: string, value: string): Promise<void> {
    await this.select(name);
    await this.press('Enter');
    await this.page.keyboard.insertText(value);
  }

  async edit(name: string, value: string): Promise<void> {
    await this.type(name, value);
    await this.press('Enter');
  }

  /** Runs an action from the menu of the active cell. */
  async choose(title: string): Promise<void> {
    await this.press('m');
    await this.page.getByRole('menuitem', { name: title }).press('Enter');
  }

  async paste(value: string): Promise<void> {
    await this.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(value)})`);
    await this.press('Control+v');
  }

  /** Drops files, by their names, on the page. */
  async drop(files: Readonly<Record<string, string>>): Promise<void> {
    await this.page.evaluate(`{
      const dataTransfer = new DataTransfer();
      for (const [name, content] of Object.entries(${JSON.stringify(files)})) dataTransfer.items.add(new File([content], name));
      document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
    }`);
  }

  async submit(reason = ''): Promise<void> {
    // The shortcuts do nothing while a dialog still stages its changes.
    await this.page.locator('dialog:not(.review)').waitFor({ state: 'detached' });
    await this.button(/^Save [\d,]+ change/).waitFor();
    await this.#loadingReview().waitFor({ state: 'detached' });
    await this.press('Control+s');
    await this.page.keyboard.insertText(reason);
    await this.press('Control+Enter');
  }

  async save(reason = ''): Promise<void> {
    await this.submit(reason);
    await this.sees(/^Saved /);
  }

  sees(content: string | RegExp): Promise<void> {
    return this.page.getByText(content).filter({ visible: true }).first().waitFor();
  }

  /** The methods whose responses contained a secret. */
  async revealingCalls(): Promise<string[]> {
    return (await Promise.all(this.#responses)).flat();
  }

  /** Checks the present screen with axe. {@link faults} returns the findings. */
  async inspect(name: string): Promise<void> {
    const { page } = this;
    await page.locator('.skeleton').first().waitFor({ state: 'detached' });
    await this.#check(name);
    if (this.#appearances === 'light') return;
    await page.emulateMedia({ colorScheme: 'dark' });
    await this.#check(`${name}-dark`);
    await page.emulateMedia({ colorScheme: 'light' });
    await this.onPhone(() => this.#check(`${name}-phone`));
  }

  async onPhone(use: () => Promise<void>): Promise<void> {
    const before = this.page.viewportSize()!;
    const rendered = 'new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))';
    await this.page.setViewportSize(phone);
    await this.page.evaluate(rendered);
    await use();
    await this.page.setViewportSize(before);
    await this.page.evaluate(rendered);
  }

  /** Errors, violations of the policy, foreign requests, findings of axe, and a secret that is still in the page. */
  async faults(): Promise<string[]> {
    await this.#check('');
    const kept = await this.page.evaluate<string>(
      'JSON.stringify([document.documentElement.outerHTML, location.href, localStorage, sessionStorage, document.cookie])',
    );
    return [...this.#faults, ...(kept.includes(secretMark) ? ['a secret is in the page, the URL or the storage'] : [])];
  }

  async #check(name: string): Promise<void> {
    const { page } = this;
    if (pictureFolder !== undefined && name !== '')
      await page.screenshot({ path: join(pictureFolder, `${name}.png`), caret: 'initial' });
    if (await page.evaluate('window.axe === undefined')) await page.evaluate(axe.source);
    const options = { preload: false, resultTypes: ['violations'], rules: { 'target-size': { enabled: true } } };
    // The foot of a dialog covers a part of its rows until they are scrolled to the end, and axe would report those as too small.
    const violations = await page.evaluate<axe.Result[]>(`(async () => {
      const dialog = document.querySelector('dialog');
      const top = dialog?.scrollTop;
      dialog?.scrollTo(0, dialog.scrollHeight);
      const { violations } = await axe.run(${JSON.stringify(options)});
      dialog?.scrollTo(0, top);
      return violations;
    })()`);
    this.#faults.push(
      ...violations.map(({ id, nodes }) => `${name}: ${id} at ${nodes[0]!.target.join()}: ${nodes[0]!.failureSummary}`),
    );
    if (await page.evaluate('document.documentElement.scrollWidth > innerWidth'))
      this.#faults.push(`${name}: the page is too wide`);
  }
}
