import { laterSecretsAt } from '@env-cli/environments';
import type { EnvironmentReader } from '@env-cli/keyspace';

import { Violation } from '../../checks.ts';
import type { Applied, Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import type { World } from '../world.ts';
import { liveIn, stateAt, textsOf, type Write } from '../write-record.ts';
import { linkedFolders } from './link-writers.ts';

/** Reads the past as a viewer. A value is a secret in a region once that region has its mark, or a later state. */
export class MaskedReads {
  readonly #world: World;
  /** The secret value of `KEY` after a write. */
  readonly #secrets = new Map<Write, string>();

  constructor(world: World) {
    this.#world = world;
  }

  note({ cluster, body, result }: Applied): void {
    if (body.kind !== 'write' || result.kind !== 'applied') return;
    for (const { environment } of body.operations) {
      const key = liveIn(cluster, environment)?.variable('KEY');
      if (key?.secret) this.#secrets.set(this.#world.record.of(cluster).at(environment)!, textsOf(cluster, environment, key)[0]!);
    }
  }

  check(cluster: Cluster): void {
    const history = this.#world.record.of(cluster);
    const names = linkedFolders.flatMap((folder) => history.names(folder));
    const secrets = new Set<string | undefined>();
    for (const name of names)
      for (let write = history.at(name); write !== null; write = write.replaced) secrets.add(this.#secrets.get(write));
    for (const name of names) {
      // docs/environments/link-rules.md: a frozen environment gets no change from its sources, "not even a new secret mark".
      const served = new Set(this.#shown(cluster, liveIn(cluster, name), cluster.progress.revision));
      for (const revision of new Set(history.steps.get(name)!.map((step) => Math.max(step.revision, cluster.progress.floor)))) {
        const leaked = this.#shown(cluster, stateAt(cluster, name, revision), revision).find(
          (text) => secrets.has(text) && !served.has(text),
        );
        if (leaked !== undefined)
          throw new Violation('a masked read shows no secret', `${name} at ${revision} in ${cluster.name}: ${leaked}`);
      }
    }
  }

  #shown(cluster: Cluster, environment: EnvironmentReader | null, revision: number): string[] {
    if (environment === null) return [];
    const { name } = environment;
    const isHidden = laterSecretsAt(cluster.first.tables, { namespace, name }, revision, 'possible');
    const texts: string[] = [];
    for (const cursor = environment.variables(); cursor.next();) {
      if (cursor.secret) continue;
      if (isHidden(cursor)) this.#world.scheduler.count('hidden earlier value');
      else texts.push(...textsOf(cluster, name, cursor.variable()));
    }
    return texts;
  }
}
