import { type CallOptions, type Client, EnvCliError } from '@env-cli/client';

/** Maximum number of temporary values in a list. With more, the list would cost more than the calls that it saves. */
const valuesMax = 2_000;

const call: CallOptions = { timeoutMs: 10_000 };

interface Listed {
  readonly names: ReadonlySet<string>;
  /** The prefixes that can have their home in another region. Only the home lists temporary values. */
  readonly foreignPrefixes: readonly string[];
}

/**
 * Finds the environments of a large import that can have temporary values. Concurrent writes share one list of the namespace.
 * The option `returns` of a write needs a preview, which costs more than the write.
 */
export class TemporaryNames {
  readonly #client: Client;
  /** The list in flight. A list that fails or has no result stays, so that the import does not try again. */
  #listing: Promise<Listed | null> | null = null;

  constructor(client: Client) {
    this.#client = client;
  }

  /** False only if none of these environments has a temporary value. */
  async mayInclude(environments: readonly string[]): Promise<boolean> {
    const listed = await (this.#listing ??= this.#list());
    if (listed === null) return true;
    return environments.some(
      (name) => listed.names.has(name) || listed.foreignPrefixes.some((prefix) => name.startsWith(prefix)),
    );
  }

  async #list(): Promise<Listed | null> {
    try {
      const [names, foreignPrefixes] = await Promise.all([namesOf(this.#client), foreignPrefixesOf(this.#client)]);
      if (names === null || foreignPrefixes === null) return null;
      this.#listing = null;
      return { names, foreignPrefixes };
    } catch (error) {
      if (!(error instanceof EnvCliError)) throw error;
      return null;
    }
  }
}

/** Null if there are too many. */
async function namesOf({ requests }: Client): Promise<ReadonlySet<string> | null> {
  const names: string[] = [];
  for await (const { environment } of requests.temporaryValues(call)) if (names.push(environment) > valuesMax) return null;
  return new Set(names);
}

/** Null if the caller may not list the placements. It asks first, because the audit log would record a denial. */
async function foreignPrefixesOf({ regions, access }: Client): Promise<readonly string[] | null> {
  const federation = await regions.list(call);
  if (federation.regions.length === 0) return [];
  const { allowed, mode } = await access.canI('inspect', call);
  if (!allowed && mode !== 'off') return null;
  const { placements } = await regions.placements(call);
  return placements.filter(({ home, spread }) => home !== federation.region || spread?.hashedHome).map(({ prefix }) => prefix);
}
