/** Runs few jobs at once. The addresses of the waiting ones take turns, so that a flood delays other clients by only one job. */
export class AddressTurns {
  readonly #limits: { readonly runningMax: number; readonly waitingMax: number };
  /** The address whose turn is next comes first. Each function receives whether its job may start. */
  readonly #waiting = new Map<string, ((mayStart: boolean) => void)[]>();
  #waitingCount = 0;
  #runningCount = 0;

  constructor(limits: { readonly runningMax: number; readonly waitingMax: number }) {
    this.#limits = limits;
  }

  /** Returns `busy` in place of the result if too many jobs wait, and this one is the newest of the address with the most. */
  async run<T>(address: string, job: () => Promise<T>): Promise<T | 'busy'> {
    if (this.#runningCount < this.#limits.runningMax) this.#runningCount++;
    else if (!(await new Promise<boolean>((wake) => this.#add(address, wake)))) return 'busy';
    try {
      return await job();
    } finally {
      this.#startNext();
    }
  }

  #add(address: string, wake: (mayStart: boolean) => void): void {
    const own = this.#waiting.get(address) ?? [];
    own.push(wake);
    this.#waiting.set(address, own);
    if (++this.#waitingCount <= this.#limits.waitingMax) return;
    const [longest, jobs] = [...this.#waiting].reduce((most, other) => (other[1].length > most[1].length ? other : most));
    jobs.pop()!(false);
    this.#waitingCount--;
    if (jobs.length === 0) this.#waiting.delete(longest);
  }

  #startNext(): void {
    const [next] = this.#waiting;
    if (next === undefined) return void this.#runningCount--;
    const [address, jobs] = next;
    jobs.shift()!(true);
    this.#waitingCount--;
    this.#waiting.delete(address);
    if (jobs.length > 0) this.#waiting.set(address, jobs);
  }
}
