interface Entry {
  readonly job: () => void;
  next: Entry | null;
}

/** Jobs in the order of their arrival. `shift` of a long array would copy it. */
export class JobQueue {
  #first: Entry | null = null;
  #last: Entry | null = null;

  get isEmpty(): boolean {
    return this.#first === null;
  }

  push(job: () => void): void {
    const entry: Entry = { job, next: null };
    if (this.#last === null) this.#first = entry;
    else this.#last.next = entry;
    this.#last = entry;
  }

  pushFirst(job: () => void): void {
    this.#first = { job, next: this.#first };
    this.#last ??= this.#first;
  }

  /** The queue must not be empty. */
  shift(): () => void {
    const entry = this.#first!;
    this.#first = entry.next;
    if (this.#first === null) this.#last = null;
    // An entry in the old generation would keep all later ones until the next full collection.
    entry.next = null;
    return entry.job;
  }
}
