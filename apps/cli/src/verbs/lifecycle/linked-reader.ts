import type { Client, EnvCliError, Environment, Use } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { formatCount } from '../../output/text.ts';

/** A write has at most 500 conditions, and each environment needs one. */
const dependentsMax = 400;

/** Reads the environments of a rename or a move. Each is read once, so that the write can depend on its revision. */
export class LinkedReader {
  readonly #client: Client;
  readonly #known = new Map<string, Environment>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** In the order of the first reads. */
  get environments(): readonly Environment[] {
    return [...this.#known.values()];
  }

  /** Secrets stay masked until {@link reveal}. */
  async read(name: string): Promise<Environment> {
    const environment = this.#known.get(name) ?? (await this.#client.environments.get(name)).environment;
    if (environment.links?.frozen) throw frozenError(name);
    this.#known.set(name, environment);
    return environment;
  }

  /** Null if the caller cannot read the environment. The cluster then refuses a write that would break it. */
  readIfAllowed(name: string): Promise<Environment | null> {
    return this.read(name).catch((error: EnvCliError) => (error.reason === 'ACCESS_DENIED' ? null : Promise.reject(error)));
  }

  /** Reveals no more than the write needs, because the audit log counts each secret as known to the caller. */
  async reveal(name: string, variables: readonly string[]): Promise<void> {
    const masked = await this.read(name);
    const wanted = masked.variables
      .filter((each) => each.value === null && each.origin === undefined && variables.includes(each.name))
      .map((each) => each.name);
    if (wanted.length === 0) return;
    const { environment } = await this.#client.environments.get(name, { view: 'full', variables: wanted });
    if (environment.modifyRevision !== masked.modifyRevision) throw changedError(name);
    const revealed = new Map(environment.variables.map((each) => [each.name, each]));
    this.#known.set(name, { ...masked, variables: masked.variables.map((each) => revealed.get(each.name) ?? each) });
  }

  /** The source and its dependents, or those with one of its variables. Throws unless one write can change all of them. */
  async uses(source: string, variable = ''): Promise<readonly Use[]> {
    const uses: Use[] = [];
    for await (const { items, hidden } of this.#client.links.uses(source, { variable, pageSize: dependentsMax }).pages()) {
      if (hidden > 0)
        throw refusedError(
          `${source} has ${formatCount(hidden, 'dependent')} that you cannot see. Nothing was changed. Ask a maintainer of all of them.`,
        );
      if (uses.push(...items) > dependentsMax) throw tooManyError(source);
    }
    const frozen = uses.find(({ state }) => state === 'frozen');
    if (frozen !== undefined) throw frozenError(frozen.environment);
    if (uses.some(({ state }) => state === 'pending'))
      throw new CliError(
        exitCodes.unavailable,
        `the last change of ${source} has not reached all dependents. Nothing was changed. Repeat the command in a moment.`,
      );
    return uses;
  }
}

export function changedError(name: string): CliError {
  return new CliError(exitCodes.conflict, `${name} has changed meanwhile. Nothing was changed. Repeat the command.`);
}

export function tooManyError(source: string): CliError {
  return refusedError(
    `${source} and its dependents do not fit into one write. Nothing was changed. Create the new name beside the old one, change the dependents in steps, and then remove the old name.`,
  );
}

function frozenError(name: string): CliError {
  return refusedError(`${name} is frozen. Nothing was changed. First remove the cause: see 'env-cli check ${shellWord(name)}'.`);
}
