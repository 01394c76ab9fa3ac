import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const firefoxPath = process.env['FIREFOX'] ?? '/usr/bin/firefox-esr';
const waitMsMax = 60_000;
/** The codes of WebDriver for keys without a character. */
const keyCodes: Readonly<Record<string, string>> = { Control: '\uE009', Enter: '\uE007' };
/** Every name resolves to this machine. */
const preferences = { 'network.proxy.type': 0, 'network.dns.forceResolve': '127.0.0.1' };

export const firefoxMissing: string | null = existsSync(firefoxPath)
  ? null
  : 'it needs the Debian package firefox-esr, or a path in FIREFOX';

type Result = Record<string, any>;

/** One tab of an unchanged Firefox, controlled through WebDriver BiDi. Playwright works only with its own build. */
export class Firefox {
  /** The uncaught errors of the page. */
  readonly errors: string[] = [];
  readonly #profile = mkdtempSync(join(tmpdir(), 'env-cli-firefox-'));
  readonly #replies = new EventEmitter();
  #process!: ChildProcess;
  #socket!: WebSocket;
  #context = '';
  #lastId = 0;

  async start(): Promise<void> {
    const lines = Object.entries(preferences).map((pair) => `user_pref(${JSON.stringify(pair).slice(1, -1)});\n`);
    writeFileSync(join(this.#profile, 'user.js'), lines.join(''));
    this.#process = spawn(firefoxPath, ['--headless', '--profile', this.#profile, '--remote-debugging-port=0'], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...process.env, HOME: this.#profile },
    });
    let url: string | undefined;
    for await (const line of createInterface(this.#process.stderr!)) if ((url = /ws:\/\/\S+/.exec(line)?.[0])) break;
    this.#process.stderr!.resume();
    this.#socket = new WebSocket(`${url}/session`);
    this.#socket.addEventListener('message', ({ data }) => {
      const message = JSON.parse(data as string) as Result;
      if (message['params']?.type === 'javascript') this.errors.push(message['params'].text as string);
      this.#replies.emit(String(message['id']), message);
    });
    await once(this.#socket, 'open');
    await this.#send('session.new', { capabilities: { alwaysMatch: { acceptInsecureCerts: true } } });
    await this.#send('session.subscribe', { events: ['log.entryAdded'] });
    this.#context = (await this.#send('browsingContext.create', { type: 'tab' }))['context'] as string;
    await this.#inTab('browsingContext.setViewport', { viewport: { width: 1366, height: 768 } });
  }

  async stop(): Promise<void> {
    this.#socket.close();
    this.#process.kill();
    await once(this.#process, 'exit');
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 });
  }

  async open(url: string): Promise<void> {
    await this.#inTab('browsingContext.navigate', { url, wait: 'complete' });
  }

  async evaluate(expression: string): Promise<Result> {
    const evaluated = await this.#send('script.evaluate', { expression, target: { context: this.#context }, awaitPromise: true });
    if (evaluated['type'] !== 'success') throw new Error(evaluated['exceptionDetails'].text as string);
    return evaluated['result'] as Result;
  }

  /** Waits for the first element that an XPath selects. */
  find(path: string): Promise<Result> {
    return this.evaluate(`new Promise((resolve, reject) => {
      setTimeout(() => reject(new Error(${JSON.stringify(`nothing matches ${path}`)})), ${waitMsMax});
      (function look() {
        const found = document.evaluate(${JSON.stringify(path)}, document, null, XPathResult.FIRST_ORDERED_NODE_TYPE).singleNodeValue;
        found ? resolve(found) : requestAnimationFrame(look);
      })();
    })`);
  }

  async click(path: string, count = 1): Promise<void> {
    const move = { type: 'pointerMove', x: 0, y: 0, origin: { type: 'element', element: await this.find(path) } };
    const clicks = Array.from({ length: count }, () => ['pointerDown', 'pointerUp'].map((type) => ({ type, button: 0 })));
    await this.#inTab('input.performActions', { actions: [{ type: 'pointer', id: 'mouse', actions: [move, ...clicks.flat()] }] });
  }

  /** Each key is a character, `Enter`, or a combination such as `Control+c`. */
  async press(...keys: readonly string[]): Promise<void> {
    const actions = keys.flatMap((key) => {
      const values = key.split(/(?<=.)\+/).map((name) => keyCodes[name] ?? name);
      return [
        ...values.map((value) => ({ type: 'keyDown', value })),
        ...values.toReversed().map((value) => ({ type: 'keyUp', value })),
      ];
    });
    await this.#inTab('input.performActions', { actions: [{ type: 'key', id: 'keyboard', actions }] });
  }

  async screenshot(path: string): Promise<void> {
    writeFileSync(path, (await this.#inTab('browsingContext.captureScreenshot', {}))['data'] as string, 'base64');
  }

  #inTab(method: string, params: object): Promise<Result> {
    return this.#send(method, { context: this.#context, ...params });
  }

  async #send(method: string, params: object): Promise<Result> {
    const id = ++this.#lastId;
    this.#socket.send(JSON.stringify({ id, method, params }));
    const [reply] = (await once(this.#replies, String(id))) as [Result];
    if (reply['type'] === 'error') throw new Error(`${method}: ${reply['message']}`);
    return reply['result'] as Result;
  }
}
