import { type Client, EnvCliError, type Instance, type Use } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import { failureOf } from '../../errors/failure.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { formatCount } from '../../output/text.ts';
import { readOwnSettings } from '../../settings/settings.ts';
import type { Evidence, Wait } from './plan.ts';
import type { RotationFile } from './rotation-file.ts';

/** The number of environments whose instances are listed at the same time. */
export const parallelListsMax = 16;
const pageSize = 1_000;

/** Finds what may still have the old password, in the home and in each region of `copies`. A failure is a reason to wait. */
export async function collectEvidence(
  invocation: Invocation,
  home: Client,
  file: RotationFile,
  copies: readonly string[],
): Promise<Evidence> {
  const search = new Search(file, invocation, (await home.access.whoAmI()).principal ?? 'unauthenticated');
  const holders = await search.dependents(home);
  await search.mirrorsAndInstances(home, holders, '');
  for (const region of copies) await search.inCopy(region, holders);
  return {
    waits: search.waits,
    received: [...search.received],
    holders: [...search.holders],
    readers: [...search.readers],
    followers: search.followers,
  };
}

/** The environments that contain a variable of the published one. */
export async function usesOf(
  client: Client,
  { environment, variable }: { readonly environment: string; readonly variable: string },
  consistency: 'strong' | 'eventual',
): Promise<{ readonly uses: Use[]; readonly hidden: number }> {
  const uses: Use[] = [];
  let hidden = 0;
  for await (const page of client.links.uses(environment, { variable, consistency, home: false, pageSize }).pages()) {
    uses.push(...page.items);
    hidden += page.hidden;
  }
  return { uses, hidden };
}

/** What the instances of all environments in one region are compared with. */
interface Region {
  /** Ends a message. Empty for the home. */
  readonly place: string;
  /** The revision that brought the old password. An earlier read has a password that no longer works. */
  readonly oldArrival: number;
  /** Rotators read the password too, also with the identity of an administrator. They are the instances of the state. */
  readonly rotators: ReadonlySet<string>;
}

function nameOf({ principal, host }: Instance): string {
  return host === '' ? principal : `${principal} at ${host}`;
}

class Search {
  readonly waits: Wait[] = [];
  readonly received = new Set<string>();
  readonly holders = new Set<string>();
  readonly readers = new Set<string>();
  readonly followers: string[] = [];
  readonly #file: RotationFile;
  readonly #invocation: Invocation;
  readonly #principal: string;

  constructor(file: RotationFile, invocation: Invocation, principal: string) {
    this.#principal = principal;
    this.#file = file;
    this.#invocation = invocation;
  }

  /** Returns the environments that have the new password, with the published one. */
  async dependents(home: Client): Promise<Use[]> {
    const { uses, hidden } = await this.#uses(home, 'strong');
    if (hidden > 0) this.#wait('dependent', `the rights of the rotator hide ${formatCount(hidden, 'dependent')}`);
    return uses.filter(({ environment, state, variables }) => {
      const problem =
        state === 'pending' || state === 'frozen' ? state : variables.length === 0 ? 'hidden from the rotator' : null;
      if (problem !== null) this.#wait('dependent', `the dependent ${environment} is ${problem}`);
      return problem === null;
    });
  }

  async inCopy(region: string, holders: readonly Use[]): Promise<void> {
    const context = this.#file.regions.get(region);
    if (context === undefined)
      return this.#wait('region', `the region ${region} has a copy, but no context in the field regions`);
    const { io, settings } = this.#invocation;
    try {
      // The flags and variables of the connection are those of the home.
      const { XDG_CONFIG_HOME, HOME, USERPROFILE } = io.env;
      const own = readOwnSettings({ context, namespace: settings.namespace }, { XDG_CONFIG_HOME, HOME, USERPROFILE });
      await withClient({ ...this.#invocation, settings: { ...own, isRegion: true } }, async (client) => {
        if ((await client.regions.list()).region !== region)
          throw refusedError(`its context leads to another cluster. See 'env-cli context show --context ${shellWord(context)}'`);
        // This read waits until the copy is current. A strong list of uses would show the mirrors of the home.
        await client.environments.get(this.#file.environment, { consistency: 'strong', home: false });
        const local = new Map((await this.#uses(client, 'eventual')).uses.map((use) => [use.environment, use.mirrors]));
        const place = ` in the region ${region}`;
        for (const { environment } of holders)
          if (!local.has(environment))
            this.#wait('dependent', `the dependent ${environment}${place} is hidden or has not arrived`);
        const copies = holders.map((use) => ({ ...use, mirrors: local.get(use.environment) ?? [] }));
        await this.mirrorsAndInstances(client, copies, place);
      });
    } catch (error) {
      // A region of a spread placement need not hold this slot.
      if (error instanceof EnvCliError && error.reason === 'NOT_HOME' && error.details.metadata['copy'] === 'none') return;
      this.#wait('region', `the region ${region} cannot be checked: ${this.#problemOf(error)}`);
    }
  }

  async mirrorsAndInstances(client: Client, holders: readonly Use[], place: string): Promise<void> {
    for (const { environment, mirrors } of holders)
      for (const { mirror } of mirrors.filter(({ delivered }) => !delivered))
        this.#wait('mirror', `the mirror ${mirror}${place} has not delivered ${environment}`);
    // Without these two facts, more instances count as readers.
    const [oldArrival, rotators] = await Promise.all([
      this.#oldArrival(client).catch(() => 0),
      client.instances.list(this.#file.state).then(
        ({ instances }) => instances.map(nameOf),
        () => [],
      ),
    ]);
    const region = { place, oldArrival, rotators: new Set(rotators) };
    for (let at = 0; at < holders.length; at += parallelListsMax)
      await Promise.all(holders.slice(at, at + parallelListsMax).map((use) => this.#instances(client, use, region)));
  }

  async #oldArrival(client: Client): Promise<number> {
    const arrival = async (state: { readonly revision: number } | { readonly consistency: 'strong' }): Promise<number> => {
      const options = { ...state, variables: [this.#file.variables.password], home: false } as const;
      return (await client.environments.get(this.#file.environment, options)).environment.variables[0]?.modifyRevision ?? 0;
    };
    const newArrival = await arrival({ consistency: 'strong' });
    return newArrival > 1 ? await arrival({ revision: newArrival - 1 }) : 0;
  }

  async #instances(
    client: Client,
    { environment: name, variables }: Use,
    { place, oldArrival, rotators }: Region,
  ): Promise<void> {
    const incomplete = (cause: string): void =>
      this.#wait('incomplete', `the list of instances of ${name}${place} is incomplete: ${cause}`);
    try {
      const { environment } = await client.environments.get(name, { variables, consistency: 'strong', home: false });
      if (environment.variables.length === 0) return incomplete('the environment has just changed');
      // Each region and each dependent gets the password in a revision of its own. Later changes of other variables do not count.
      const arrival = Math.max(...environment.variables.map(({ modifyRevision }) => modifyRevision));
      const list = await client.instances.list(name);
      if (list.incomplete.length > 0) incomplete(list.incomplete.join('; '));
      for (const instance of list.instances) {
        const { principal, host, revision, subscribed, partial = false } = instance;
        const isOwn = principal === this.#principal;
        if (partial && !subscribed && (isOwn || rotators.has(nameOf(instance)))) continue;
        // A read of selected variables need not contain the password.
        if (revision >= arrival && !partial && (subscribed || !isOwn)) this.received.add(principal.replace(/ via \S+$/, ''));
        const reader = `${nameOf(instance)} (${name}${place})`;
        if (subscribed) this.followers.push(reader);
        if (revision >= arrival) this.holders.add(reader);
        else if (subscribed) this.#wait('instance', `${principal} at ${host} has an earlier revision of ${name}${place}`);
        else if (revision >= oldArrival) this.readers.add(reader);
      }
    } catch (error) {
      incomplete(this.#problemOf(error));
    }
  }

  #uses(client: Client, consistency: 'strong' | 'eventual'): ReturnType<typeof usesOf> {
    return usesOf(client, { environment: this.#file.environment, variable: this.#file.variables.password }, consistency);
  }

  #wait(kind: Wait['kind'], message: string): void {
    this.waits.push({ kind, message });
  }

  #problemOf(error: unknown): string {
    return failureOf(error, {}, this.#invocation.io.now()).message;
  }
}
