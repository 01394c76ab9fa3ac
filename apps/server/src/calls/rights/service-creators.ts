import { type AccessRules, listTokens, type ServiceToken, tokenRowsOfServiceMax } from '@env-cli/access';
import type { ReadTables } from '@env-cli/keyspace';
import { LRUCache } from 'lru-cache';

import { callersMax } from '../callers/callers.ts';

const servicePrefix = 'service:';
/** Services between a service and its creator. */
const chainMax = 8;

/** The creator of all services whose chain of tokens is broken. Otherwise, each deleted token would give a new share. */
const unknownCreator = '';

/**
 * Finds who is behind a service: the principal that has created its newest token, directly or through other services.
 * The services of one creator share the limits of a member (docs/decisions/0158-turns.md).
 *
 * Any other principal is its own creator. So is a service of an administrator, because one administrator can create those of all teams.
 */
export class ServiceCreators {
  readonly #rules: () => AccessRules;
  readonly #found = new LRUCache<string, { readonly creator: string; readonly version: number }>({ max: callersMax });

  constructor(rules: () => AccessRules) {
    this.#rules = rules;
  }

  /** The last result of {@link find}. A member calls that for each service whose token it accepts. */
  known(principal: string): string {
    return this.#found.get(principal)?.creator ?? principal;
  }

  find(tables: ReadTables, principal: string): string {
    const rules = this.#rules();
    if (!principal.startsWith(servicePrefix) || this.#found.get(principal)?.version === rules.version)
      return this.known(principal);
    // What a service has used counts for its creator, even if its last token is deleted.
    const creator = creatorOf(tables, rules, principal) ?? this.known(principal);
    this.#found.set(principal, { creator, version: rules.version });
    return creator;
  }
}

/** Null for a service without tokens. */
function creatorOf(tables: ReadTables, rules: AccessRules, service: string): string | null {
  for (let [current, steps] = [service, 0]; steps <= chainMax; steps++) {
    const services = [{ names: current.slice(servicePrefix.length), isPrefix: false }];
    const tokens = listTokens(tables, services, { after: null, limit: tokenRowsOfServiceMax });
    if (tokens.length === 0 && steps === 0) return null;
    const maker = newestOf(tokens.filter(({ madeBy }) => madeBy !== current))?.madeBy;
    if (maker === undefined) break;
    // This is not ideal, because a token does not name the groups of its creator, through which it can be an administrator.
    if (rules.rightsOf({ principal: maker, groups: [] }, Date.now()).allowsCluster('administer')) return current;
    if (!maker.startsWith(servicePrefix)) return maker;
    current = maker;
  }
  return unknownCreator;
}

function newestOf(tokens: readonly ServiceToken[]): ServiceToken | undefined {
  return tokens.toSorted((a, b) => b.madeAtMs - a.madeAtMs)[0];
}
