/** One page of a listing. */
export interface Page<Item> {
  readonly items: readonly Item[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
}

/**
 * A list that is fetched page by page while you read it. Iterate over it for its items, or over `pages()`.
 *
 * Each iteration starts with the first page. The timeout of the call applies to each page.
 */
export class Listing<Item, P extends Page<Item> = Page<Item>> implements AsyncIterable<Item> {
  readonly #fetch: () => (pageToken: string) => Promise<P>;

  /**
   * `fetch` is called once for each iteration. The function that it returns is called for each page, with the token of the
   * previous page.
   *
   * @internal
   */
  constructor(fetch: () => (pageToken: string) => Promise<P>) {
    this.#fetch = fetch;
  }

  async *pages(): AsyncGenerator<P, void, undefined> {
    const fetch = this.#fetch();
    let pageToken = '';
    do {
      const page = await fetch(pageToken);
      yield page;
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    for await (const page of this.pages()) yield* page.items;
  }
}
