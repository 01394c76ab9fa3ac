/**
 * The pending reads of a follower. One request to the leader covers all reads that arrived before it. Later reads wait for the
 * next request. Each request has a higher id than the previous one, including retries.
 */
export class ReadRequests {
  /** Ascending. `request` is the first request after the read arrived. */
  #waiting: { readonly id: number; readonly request: number }[] = [];
  #sent: number;
  #repliedRequest: number;

  /** `start` differs between incarnations of this member, so that replies to an earlier incarnation are ignored. */
  constructor(start: number) {
    this.#sent = start;
    this.#repliedRequest = start;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Whether reads wait and no request is in flight. */
  get needsRequest(): boolean {
    return this.#waiting.length > 0 && this.#repliedRequest === this.#sent;
  }

  add(id: number): void {
    this.#waiting.push({ id, request: this.#sent + 1 });
  }

  /** Returns the id of the next request, which the caller sends. A reply to an earlier request is still accepted. */
  send(): number {
    return ++this.#sent;
  }

  /** The leader replied to this request. Returns the reads that arrived before the request was sent. */
  complete(request: number): number[] {
    if (request > this.#sent || request <= this.#repliedRequest) return [];
    this.#repliedRequest = request;
    const open = this.#waiting.findIndex((read) => read.request > request);
    return this.#waiting.splice(0, open < 0 ? this.#waiting.length : open).map((read) => read.id);
  }

  /** The leader is gone. Returns all pending reads. */
  abandon(): number[] {
    this.#repliedRequest = this.#sent;
    return this.#waiting.splice(0).map((read) => read.id);
  }
}
