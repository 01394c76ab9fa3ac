import {
  type DefinedEnvironment,
  familyOf,
  planRename,
  readRename,
  type Rename,
  type RenameObstacle,
  type RenameReader,
} from '@env-cli/editing';
import { type Use, UseState } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { definedOf, definedVariableOf, operationOf } from '../api/definitions.ts';
import { readEnvironments, type Shown } from '../api/environments.ts';
import { readPolicies } from '../api/findings.ts';
import type { RightCheck } from '../api/identity.ts';
import { FieldError } from '../api/problem.ts';
import { read } from '../api/read.ts';
import { readAllRevealed } from '../api/revealed.ts';
import { readTemporaryValues } from '../api/temporary-values.ts';
import type { Write } from '../api/write.ts';
import { namespace } from '../base/place.ts';
import { counted } from '../base/wording.ts';

/** A write has at most 500 conditions, and each environment needs one. */
const dependentsMax = 400;

/** It contains revealed secrets, and must enter no cache. */
export interface PreparedRename {
  readonly write: Pick<Write, 'operations' | 'conditions' | 'home' | 'atomic'>;
  /** The environments that the write names. */
  readonly written: readonly string[];
  readonly notes: readonly string[];
}

function refuse(obstacle: string | null | false): void {
  if (obstacle) throw new Error(obstacle);
}

/** Reads each environment once, so that the write can depend on its revision. */
class Reader implements RenameReader<DefinedEnvironment, Use> {
  readonly seen = new Map<string, Shown>();
  readonly defined = new Map<string, DefinedEnvironment>();
  readonly #home: string;
  readonly #missing: RightCheck;

  constructor(home: string, missing: RightCheck) {
    this.#home = home;
    this.#missing = missing;
  }

  async read(name: string): Promise<DefinedEnvironment> {
    if (!this.seen.has(name)) {
      const [seen] = (await readEnvironments([name])) as [Shown];
      refuse(seen.home !== this.#home && `${name} has another home region. Rename the variable there separately.`);
      this.seen.set(name, seen);
      this.defined.set(name, definedOf(seen));
    }
    return this.defined.get(name)!;
  }

  async readIfAllowed(name: string): Promise<DefinedEnvironment | null> {
    return this.#missing('read', name) === null ? await this.read(name) : null;
  }

  async uses(name: string, variable = ''): Promise<readonly Use[]> {
    const uses: Use[] = [];
    let pageToken = '';
    do {
      const request = { namespace, name, variable, pageToken, pageSize: dependentsMax };
      const page = await read((options, call) => api.environments.uses({ ...request, options }, call), this.#home);
      refuse(
        page.hidden > 0 &&
          `${name} has ${counted(page.hidden, 'dependent')} that you cannot see. Ask a maintainer of all of them.`,
      );
      refuse(
        uses.push(...page.uses) > dependentsMax &&
          `${name} has more than ${dependentsMax} dependents, which do not fit into one write.`,
      );
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    for (const { environment, state } of uses) {
      refuse(state === UseState.FROZEN && `${environment} is frozen. First remove the cause, which its checks name.`);
      refuse(state === UseState.PENDING && `The last change of ${name} has not reached all dependents. Try again in a moment.`);
    }
    return uses;
  }

  async reveal(name: string, variables: readonly string[]): Promise<void> {
    const masked = await this.read(name);
    const wanted = masked.variables.filter((each) => each.value === null && !each.origin && variables.includes(each.name));
    if (wanted.length === 0) return;
    refuse(this.#missing('reveal', name));
    const past = { home: this.#home, revision: 0n };
    // If the environment has changed since its read, the condition refuses the write.
    const revealed = (
      await readAllRevealed(
        name,
        wanted.map((each) => each.name),
        past,
      )
    ).map(definedVariableOf);
    const all = masked.variables.map((each) => revealed.find((other) => other.name === each.name) ?? each);
    this.defined.set(name, { ...masked, variables: all });
  }
}

function errorOf(obstacle: RenameObstacle, { from, to }: Rename): Error {
  const { environment } = obstacle;
  switch (obstacle.kind) {
    case 'unreadable':
      return new Error(`You need the right read for the dependent ${environment}.`);
    case 'other-parent':
      return new Error(
        `${environment} also has ${from} from its parent ${obstacle.parent}. Rename it there too, or remove it there.`,
      );
    case 'name-taken':
      return new FieldError('to', `${environment} already has ${to}. Delete that variable, or choose another name.`);
    case 'name-granted':
      return new FieldError(
        'to',
        `${environment} grants ${to} to ${obstacle.scope || 'all environments'}, which would get the value of ${from}. First change that link grant.`,
      );
  }
}

/** Plans the write that `env-cli rename` would send. It reveals the secrets that the write repeats. */
export async function prepareRename(rename: Rename, home: string, missing: RightCheck): Promise<PreparedRename> {
  const { roots, from, to } = rename;
  const reader = new Reader(home, missing);
  for (const name of roots)
    refuse(!(await reader.read(name)).variables.some((each) => each.name === from) && `${name} no longer has ${from}.`);
  const found = await readRename(rename, reader, async (name) => {
    const request = { namespace, name, variable: from };
    const { parts } = await read((options, call) => api.environments.explain({ ...request, options }, call), home);
    return [parts[0]!.origin, ...parts[0]!.overrides];
  });
  if (found.kind !== 'read') throw errorOf(found, rename);
  const [seen, defined] = [[...reader.seen.values()], [...reader.defined.values()]];
  // The cluster keeps the definition that returns after a temporary value, and no write can change it.
  for (const { name } of defined.filter(({ variables }) => variables.some(({ expireTime, origin }) => expireTime && !origin)))
    for (const { variable } of await readTemporaryValues(name))
      refuse(`${variable} in ${name} is temporary. Wait for its end, or give it a new value first.`);
  const planned = planRename(rename, defined);
  for (const operation of planned) {
    refuse(missing(operation.kind === 'link-grants' ? 'grant' : 'write', operation.environment));
    const hasTemplate = operation.kind === 'set' && Object.values(operation.variables).some((each) => 'template' in each);
    refuse(hasTemplate && missing('reveal', operation.environment));
  }
  const family = familyOf(roots, defined).map(({ name }) => name);
  const policies = (await Promise.all(family.map((name) => readPolicies(reader.seen.get(name)!)))).flat();
  const notes = [
    ...policies
      .filter(({ kind }) => kind.value?.variables.some(({ name }) => name === from))
      .map(({ name }) => `The schema ${name} has a rule for ${from}, which no longer applies to the value.`),
    ...found.uses
      .flatMap(({ environment, mirrors }) => (family.includes(environment) ? mirrors : []))
      .map(({ mirror }) => `The mirror ${mirror} replaces ${from} by ${to} at its target.`),
  ];
  return {
    write: {
      operations: planned.map(operationOf),
      conditions: seen.map(({ name, modifyRevision }) => ({
        environment: name,
        demand: { case: 'modifyRevision', value: modifyRevision },
      })),
      home,
      // The cluster would freeze a new dependent that does not fit into the revision, and not refuse the write.
      ...(seen.some(({ grants }) => grants.length > 0) && { atomic: true }),
    },
    written: [...new Set(planned.map(({ environment }) => environment))],
    notes: [...new Set(notes)],
  };
}
