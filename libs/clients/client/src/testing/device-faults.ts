import { open, type FileHandle } from 'node:fs/promises';

/** The clocks and the disk of the machine of a test. Call `restore` at the end, because suites share a process. */
export class DeviceFaults {
  /** Writes of bytes, as caches make them, end halfway with ENOSPC. */
  isCacheDiskFull = false;
  /** How far the system clock is wrong. */
  clockErrorMs = 0;
  #passedMs = 0;
  readonly #undo: (() => void)[] = [];

  static async install(): Promise<DeviceFaults> {
    const faults = new DeviceFaults();
    const handle = await open(process.execPath);
    const files = Object.getPrototypeOf(handle) as FileHandle;
    await handle.close();
    const writeFile = Reflect.get(files, 'writeFile');
    const [monotonic, system] = [performance.now.bind(performance), Date.now];
    faults.#replace(performance, 'now', () => monotonic() + faults.#passedMs);
    faults.#replace(Date, 'now', () => system() + faults.#passedMs + faults.clockErrorMs);
    // No power is lost, and the agent waits only a limited time for a busy disk.
    faults.#replace(files, 'sync', () => Promise.resolve());
    faults.#replace(files, 'writeFile', async function (this: FileHandle, data, options) {
      if (!faults.isCacheDiskFull || !Buffer.isBuffer(data)) return await writeFile.call(this, data, options);
      await writeFile.call(this, data.subarray(0, data.length >> 1));
      throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    });
    return faults;
  }

  /** Advances both clocks. No timer fires for that. */
  pass(durationMs: number): void {
    this.#passedMs += durationMs;
  }

  get passedMs(): number {
    return this.#passedMs;
  }

  restore(): void {
    for (const undo of this.#undo.splice(0)) undo();
  }

  #replace<T extends object, K extends keyof T>(owner: T, key: K, value: T[K]): void {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    Object.defineProperty(owner, key, { value, configurable: true, writable: true });
    this.#undo.push(() => (before === undefined ? delete owner[key] : Object.defineProperty(owner, key, before)));
  }
}
