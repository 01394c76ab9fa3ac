/** Maximum response time of the inspector, without the time for which a thread is blocked. */
const responseMsMax = 15_000;

/** The threads of a member, named by their worker titles. `main` serves the API. */
export const threads = ['main', 'consensus-worker', 'apply-worker'] as const;

export type ThreadName = (typeof threads)[number];

interface InspectorMessage {
  readonly id?: number;
  readonly method?: string;
  readonly params?: { readonly sessionId?: string; readonly workerInfo?: { readonly title?: string; readonly url?: string } };
}

/**
 * The inspector address of the last process in a log. Null if that process has not logged it yet. The process must run with
 * `--inspect`.
 */
export function inspectorAddress(log: string): string | null {
  return [...log.matchAll(/Debugger listening on (ws:\/\/\S+)/g)].at(-1)?.[1] ?? null;
}

/**
 * Blocks the event loop of one thread, as a long computation would. Resolves when the event loop runs again. Rejects if the
 * process exits.
 */
export async function blockThread(address: string, thread: ThreadName, blockMs: number): Promise<void> {
  const inspector = await Inspector.open(address, responseMsMax + blockMs);
  try {
    // The thread sleeps instead of computing, so that other processes on this machine can use the processor.
    const expression = `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockMs})`;
    if (thread === 'main') await inspector.call('Runtime.evaluate', { expression });
    else await inspector.callWorker(thread, 'Runtime.evaluate', { expression });
  } finally {
    inspector.close();
  }
}

/** A client for the parts of the Node.js inspector protocol that these tests need (https://nodejs.org/api/inspector.html). */
class Inspector {
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (message: InspectorMessage) => void>();
  readonly #sessions: { readonly name: string; readonly sessionId: string }[] = [];
  readonly #failed = Promise.withResolvers<never>();
  #onSession: () => void = () => undefined;
  #lastId = 0;

  static async open(address: string, timeoutMs: number): Promise<Inspector> {
    const inspector = new Inspector(new WebSocket(address));
    inspector.#failed.promise.catch(() => undefined);
    const timer = setTimeout(() => inspector.#fail(`the inspector did not respond within ${timeoutMs} ms`), timeoutMs);
    inspector.#socket.addEventListener('close', () => clearTimeout(timer));
    const opened = new Promise<void>((resolve) => inspector.#socket.addEventListener('open', () => resolve()));
    await inspector.#orFailure(opened);
    return inspector;
  }

  constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.addEventListener('message', ({ data }) => this.#receive(JSON.parse(String(data)) as InspectorMessage));
    socket.addEventListener('close', () => this.#fail('the inspector closed the connection'));
    socket.addEventListener('error', () => this.#fail('the inspector cannot be reached'));
  }

  async call(method: string, params: object): Promise<void> {
    const id = ++this.#lastId;
    const reply = new Promise<InspectorMessage>((resolve) => this.#waiting.set(id, resolve));
    this.#socket.send(JSON.stringify({ id, method, params }));
    await this.#orFailure(reply);
  }

  /** Calls a method in the worker with this name. */
  async callWorker(name: string, method: string, params: object): Promise<void> {
    const found = new Promise<string>((resolve) => {
      this.#onSession = () => {
        const session = this.#sessions.find((one) => one.name === name);
        if (session !== undefined) resolve(session.sessionId);
      };
    });
    await this.call('NodeWorker.enable', { waitForDebuggerOnStart: false });
    const sessionId = await this.#orFailure(found);
    const id = ++this.#lastId;
    const reply = new Promise<InspectorMessage>((resolve) => this.#waiting.set(id, resolve));
    await this.call('NodeWorker.sendMessageToWorker', { sessionId, message: JSON.stringify({ id, method, params }) });
    await this.#orFailure(reply);
  }

  close(): void {
    this.#socket.close();
  }

  #orFailure<T>(wanted: Promise<T>): Promise<T> {
    return Promise.race([wanted, this.#failed.promise]);
  }

  #fail(what: string): void {
    this.#failed.reject(new Error(what));
  }

  #receive(message: InspectorMessage & { readonly params?: { readonly message?: string } }): void {
    if (message.id !== undefined) this.#waiting.get(message.id)?.(message);
    if (message.method === 'NodeWorker.attachedToWorker') {
      const { sessionId = '', workerInfo } = message.params ?? {};
      // Titles are `[worker 1] consensus-worker`.
      this.#sessions.push({ name: /(\S+)$/.exec(workerInfo?.title ?? '')?.[1] ?? '', sessionId });
      this.#onSession();
    }
    if (message.method === 'NodeWorker.receivedMessageFromWorker')
      this.#receive(JSON.parse(message.params?.message ?? '{}') as InspectorMessage);
  }
}
