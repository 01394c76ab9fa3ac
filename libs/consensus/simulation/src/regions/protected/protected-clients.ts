import {
  type CommandBody,
  type Operation,
  type Protection,
  readNumber,
  requestKeys,
  requestsAfter,
  type WriteBody,
} from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { Random } from '../../random.ts';
import type { Cluster } from '../cluster.ts';
import { dependents, linkedFolders } from '../combined/link-writers.ts';
import { namespace, setOf } from '../commands.ts';
import { templateOf } from '../linked/linked-world.ts';
import type { World } from '../world.ts';
import { liveIn } from '../write-record.ts';
import { isHomeOf } from '../writers.ts';
import { approvers, authors, exempt, safeLists, unsafeLists } from './people.ts';
import { unlinked } from './temporary-checks.ts';

const plainOptions = { isAtomic: false, freezes: false, checks: [] } as const;
/** Some are longer than two moves of a home. */
const waitsMs = [1_000, 1_000, 2_000, 5_000, 12_000];

/** Administrators, authors, approvers and writers in the folders with links. */
export class ProtectedClients {
  readonly #world: World;
  readonly #random: Random;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.scheduler.random;
  }

  /** Mostly at the home. The other regions refuse the command, or keep the names local. */
  act(): void {
    const random = this.#random;
    const folder = random.pick([...linkedFolders, linkedFolders[0]]);
    const isAnywhere = random.chance(0.04);
    const regions = this.#world.clusters.filter((each) => each.isRunning && (isAnywhere || isHomeOf(each, `${folder}base`)));
    if (regions.length === 0) return;
    const cluster = random.pick(regions);
    const roll = random.below(100);
    if (roll < 5) this.#protect(cluster, folder);
    else if (roll < 8) this.#tryForbidden(cluster, folder);
    else if (roll < 30) this.#submit(cluster, this.#writeIn(cluster, folder));
    else if (roll < 65) this.#approve(cluster);
    else if (roll < 72) this.#sendLate(cluster, folder);
    else if (roll < 77) this.#guess(cluster, folder + unlinked);
    else this.#write(cluster, this.#writeIn(cluster, folder));
  }

  /** Tries another way for a write that a protection has refused. */
  retry(cluster: Cluster, write: WriteBody): void {
    if (this.#random.chance(0.5)) this.#submit(cluster, write);
    else this.#write(cluster, write);
  }

  #protect(cluster: Cluster, folder: string): void {
    const random = this.#random;
    const scope = folder + random.pick(['', '', 'base', 'base', 'a', 'z', unlinked]);
    if (random.chance(0.35)) return void cluster.commit({ kind: 'set-protections', put: [], remove: [scope] });
    const noLists = { approvers: [], authors: [], exempt: [], isSelfApproved: true };
    const fields = random.pick<Partial<Protection>>([{}, {}, { approvals: 2 }, { exempt: [] }, noLists]);
    cluster.commit({ kind: 'set-protections', put: [protectionOf(scope, fields)], remove: [] });
  }

  #tryForbidden(cluster: Cluster, scope: string): void {
    cluster.commit({ kind: 'set-policy', name: '', policy: null, scopeBefore: scope });
    cluster.commit({ kind: 'set-protections', put: [protectionOf(scope, this.#random.pick(unsafeLists))], remove: [] });
  }

  #writeIn(cluster: Cluster, folder: string): WriteBody {
    const random = this.#random;
    const environment = folder + random.pick(['base', 'base', unlinked, unlinked, unlinked, ...dependents]);
    const text = (): string => `${environment} #${++this.#count}`;
    if (liveIn(cluster, environment) === null)
      return writeOf(setOf(folder + unlinked, 'OWN', `${folder + unlinked} #${++this.#count}`));
    const variable = random.pick(['A', 'B']);
    const sealed = cluster.keys.seal({ namespace, environment, variable: 'SECRET' }, encodeUtf8(text()));
    const sets = random.pick([
      [setOf(environment, variable, text())],
      [setOf(environment, variable, text())],
      [setOf(environment, 'B', text()), setOf(environment, 'A', text())],
      [setOf(environment, 'SECRET', '', { secret: true, ...sealed })],
      [
        environment.endsWith(unlinked)
          ? setOf(environment, variable, text())
          : templateOf(cluster, environment, `${text()} \${POOL}`),
      ],
    ]);
    // An environment of temporary values alone could have the same content twice.
    const operations = sets.map((each) => ({ ...each, createIfAbsent: false }));
    if (random.chance(0.4)) return { ...writeOf(...operations), options: { ...plainOptions, temporaryMs: random.pick(waitsMs) } };
    if (random.chance(0.75)) return writeOf(...operations);
    const revision = toRevision(Math.max(1, cluster.progress.revision - random.below(30)));
    return writeOf(
      random.pick<Operation>([
        { kind: 'unset', environment, variables: [variable] },
        { kind: 'restore', environment: folder + unlinked, revision },
        { kind: 'delete', environment: folder + unlinked },
        { kind: 'link-grants', environment, give: [{ scope: `${folder}n`, variables: [] }], revoke: [], replaces: false },
        { kind: 'link-grants', environment, give: [], revoke: [`${folder}n`], replaces: false },
      ]),
    );
  }

  #write(cluster: Cluster, write: WriteBody): void {
    const random = this.#random;
    const cause = random.pick([undefined, undefined, undefined, 'emergency', 'emergency', 'import'] as const);
    const options = { ...plainOptions, freezes: random.chance(0.5), ...write.options, ...(cause && { cause }) };
    const body = cause === undefined && random.chance(0.6) ? write : { ...write, options };
    cluster.commit(body, random.pick([exempt, 'corp:eve']));
  }

  /** Writes a new value. Then writes the present value, sometimes without its expiry. */
  #guess(cluster: Cluster, environment: string): void {
    const own = setOf(environment, 'OWN', `${environment} #${++this.#count}`);
    cluster.commit(writeOf(own), 'corp:eve');
    const present = liveIn(cluster, environment)?.variable('A');
    if (!present) return;
    const operation = setOf(environment, 'A', decodeUtf8(present.value.bytes), this.#random.chance(0.5) ? { expireMs: 0 } : {});
    this.#write(cluster, writeOf(operation));
  }

  #submit(cluster: Cluster, write: WriteBody): void {
    const random = this.#random;
    const { principal, groups } = random.pick(authors);
    const runMs = random.chance(0.5) ? cluster.wallMs + random.pick(waitsMs) : 0;
    const body: CommandBody = { kind: 'submit-request', submission: random.bytes(16), groups, rights: [], runMs, write };
    cluster.commit(body, principal);
    if (random.chance(0.1))
      this.#world.scheduler.after(random.below(3_000), () => cluster.isRunning && cluster.commit(body, principal));
  }

  #approve(cluster: Cluster): void {
    const random = this.#random;
    const open = [...requestsAfter(cluster.first.tables, 'open')];
    if (open.length === 0) return;
    const { number, nonce, author } = random.pick(open.slice(random.chance(0.8) ? -3 : 0));
    if (random.chance(0.08)) return void cluster.commit({ kind: 'close-request', number }, author.principal);
    for (let left = random.between(1, 3); left > 0; left--) {
      const { principal, groups } = random.pick([...approvers, ...approvers, author, authors[0]!]);
      const shown = random.chance(0.05) ? random.pick(open).nonce : nonce;
      cluster.commit({ kind: 'approve-request', number, nonce: shown, groups }, principal);
    }
  }

  /** Commands from an outdated state, such as that of an earlier leader. */
  #sendLate(cluster: Cluster, folder: string): void {
    const random = this.#random;
    const number = Math.max(1, readNumber(cluster.first.tables, requestKeys.lastNumber) - random.below(5));
    cluster.commit({ kind: 'run-request', number, denied: [], checks: [] });
    cluster.commit({ kind: 'revert', environment: folder + random.pick(['base', unlinked]), checks: [] });
    if (random.chance(0.2)) cluster.commit({ kind: 'close-request', number });
  }
}

function writeOf(...operations: Operation[]): WriteBody {
  return { kind: 'write', conditions: [], operations };
}

function protectionOf(scope: string, fields: Partial<Protection> = {}): Protection {
  return { kind: 'protection', name: '', scope, approvals: 1, isSelfApproved: false, ...safeLists, ...fields };
}
