import type { Change, Client, Environment, Operation, Updates } from '@env-cli/client';
import { looksLikeSecret } from '@env-cli/editing';
import { type ResolvedVariable, withContainers } from '@env-cli/formats';

import { proposedCommand } from '../../errors/link-advice.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { readForWarning } from '../../output/warnings.ts';

/** Number of environments to search, in one page. */
const environmentsMax = 100;

/** Time limit of each request of the search, in milliseconds. */
const timeoutMs = 2000;

/** Maximum number of environments with a hint. */
const hintsMax = 5;

/** Number of environments of a large import whose values are examined. More would slow it down. */
const examinedMax = 1000;

interface Written {
  readonly environment: string;
  /** The variables for which the user said nothing about a secret mark. */
  readonly names: ReadonlySet<string>;
  /** Those of them that look like secrets, or contain such a value. */
  readonly suspects: ReadonlySet<string>;
}

/** Names written variables that should probably be secrets, with the command that marks them. It keeps and prints no values. */
export class SecretMarksHint {
  readonly #invocation: Invocation;
  readonly #comparesFolder: boolean;
  readonly #advice: string;
  readonly #written: Written[] = [];
  #examined = 0;
  #hasMore = false;

  /** `comparesFolder`: also name variables that are secrets in another environment of the same folder. `advice` replaces the proposal of `mark`. */
  constructor(invocation: Invocation, { comparesFolder = false, advice = '' } = {}) {
    this.#invocation = invocation;
    this.#comparesFolder = comparesFolder;
    this.#advice = advice;
  }

  add(environment: string, variables: Updates, resolved: readonly ResolvedVariable[] = []): void {
    if (this.#invocation.output !== 'table' || this.#hasMore || this.#examined++ >= examinedMax) return;
    const undeclared = Object.entries(variables).flatMap(([name, update]) => {
      if (typeof update === 'string') return [{ name, value: update }];
      const value = 'template' in update ? update.template : update.value;
      return update.secret === undefined && value !== undefined ? [{ name, value }] : [];
    });
    const suspects = withContainers(
      undeclared.filter(({ name, value }) => looksLikeSecret(name, value)).map(({ name }) => name),
      resolved,
    );
    if ((this.#comparesFolder ? undeclared.length : suspects.size) === 0) return;
    if (this.#written.length === hintsMax) this.#hasMore = true;
    else this.#written.push({ environment, names: new Set(undeclared.map(({ name }) => name)), suspects });
  }

  /** Adds the variables that the operations of a write set. */
  addOperations(operations: readonly Operation[]): void {
    for (const operation of operations)
      if (operation.kind === 'set' || operation.kind === 'create') this.add(operation.environment, operation.variables ?? {});
  }

  /** Call it after the writes, or with the changes of their preview. A failed read does not fail the verb, because the writes have succeeded. */
  async print(client: Client, previewed: readonly Change[] | null = null): Promise<void> {
    const hints = (await Promise.all(this.#written.map((each) => this.#hintsOf(client, each, previewed)))).flat();
    if (hints.length > 0 && this.#hasMore) hints.push('More environments have values that look like secrets.');
    for (const hint of hints) await printMessage(this.#invocation.io, oneLine(hint));
  }

  async #hintsOf(
    { environments }: Client,
    { environment, names, suspects }: Written,
    previewed: readonly Change[] | null,
  ): Promise<readonly string[]> {
    const read = (): Promise<{ readonly environment: Environment }> => environments.get(environment, { timeoutMs });
    // A variable that was a secret before the write is still one.
    const variables =
      previewed === null
        ? (await readForWarning(this.#invocation, `whether a secret in ${environment} lacks its mark`, read))?.environment
            .variables
        : previewed
            .find((change) => change.environment === environment)
            ?.variables.flatMap(({ name, after }) => (after === null ? [] : { ...after, name }));
    const unmarked = (variables ?? [])
      .filter(({ name, secret, origin }) => !secret && origin === undefined && names.has(name))
      .map(({ name }) => name);
    if (unmarked.length === 0) return [];
    const model = this.#comparesFolder ? modelOf(unmarked, await folderOf({ environments }, environment)) : null;
    const hints: string[] = [];
    if (model !== null) {
      const are = model.secrets.length === 1 ? 'is a secret' : 'are secrets';
      const problem = `${model.secrets.join(', ')} ${are} in ${model.name}, but not in ${environment}.`;
      hints.push(`${problem} ${markAdvice(this.#invocation, environment, model.secrets)} 'env-cli copy' keeps secret marks.`);
    }
    const others = unmarked.filter((name) => suspects.has(name) && model?.secrets.includes(name) !== true);
    if (others.length > 0) {
      const [look, them] = others.length === 1 ? ['looks like a secret', 'it'] : ['look like secrets', 'them'];
      hints.push(
        `${others.join(', ')} ${look}, but every viewer of ${environment} ${previewed === null ? 'can' : 'could'} read ${them}. ${this.#advice || markAdvice(this.#invocation, environment, others)}`,
      );
    }
    return hints;
  }
}

/** A sentence with the command that marks variables as secrets. */
export function markAdvice({ settings: { namespace } }: Invocation, environment: string, names: readonly string[]): string {
  return `To mark ${names.length === 1 ? 'it' : 'them'}, run ${proposedCommand(namespace, 'mark', environment, ...names, '--secret')}.`;
}

async function folderOf({ environments }: Pick<Client, 'environments'>, environment: string): Promise<readonly Environment[]> {
  const prefix = environment.slice(0, environment.lastIndexOf('/') + 1);
  try {
    for await (const { items } of environments.list({ prefix, pageSize: environmentsMax, timeoutMs }).pages()) return items;
    return [];
  } catch {
    return [];
  }
}

/** Returns the environment in which most of `unmarked` are secrets, or null. */
function modelOf(
  unmarked: readonly string[],
  others: readonly Environment[],
): { readonly name: string; readonly secrets: readonly string[] } | null {
  const wanted = new Set(unmarked);
  const found = others
    .map(({ name, variables }) => ({
      name,
      secrets: variables.filter((variable) => variable.secret && wanted.has(variable.name)).map((variable) => variable.name),
    }))
    // At the top level, the page also contains environments of subfolders. They are less likely to be the source of the file.
    .toSorted((a, b) => b.secrets.length - a.secrets.length || depthOf(a.name) - depthOf(b.name))[0];
  return found === undefined || found.secrets.length === 0 ? null : found;
}

function depthOf(environment: string): number {
  return environment.split('/').length;
}
