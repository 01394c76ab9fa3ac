import {
  type CommandResult,
  filledTemplate,
  linkLists,
  linksOf,
  nextDue,
  type Operation,
  parseTemplate,
  PolicySet,
  readLinkList,
} from '@env-cli/environments';
import type { VariableContent } from '@env-cli/keyspace';
import { lacksPolicies, placedAt } from '@env-cli/regions';
import { assert, decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { Cluster } from '../cluster.ts';
import { namespace, setOf } from '../commands.ts';
import { unrestOf } from '../rest-checks.ts';
import { Scenario } from '../scenario.ts';
import { liveIn } from '../write-record.ts';

/** Regions with links. A propagation continues only while they come to rest, so that a fault can meet it. */
export class LinkedWorld extends Scenario {
  /** Sets the secret `KEY`. */
  setKey(region: string, environment: string, text: string): CommandResult {
    const sealed = this.cluster(region).keys.seal({ namespace, environment, variable: 'KEY' }, encodeUtf8(text));
    return this.write(region, [setOf(environment, 'KEY', '', { secret: true, ...sealed })]);
  }

  /** Creates a source for all environments, with the secret `KEY` and the template `URL`. */
  createBase(region: string, environment: string): void {
    this.setKey(region, environment, '1');
    this.write(region, [templateOf(this.cluster(region), environment, 'db://${KEY}'), grantOf(environment)]);
  }

  inherit(region: string, environment: string, parent: string): CommandResult {
    return this.write(region, [setOf(environment, 'OWN', '1'), { kind: 'set-parents', environment, parents: [parent] }]);
  }

  /** Defines a schema that allows no variable. */
  putSchema(region: string, name: string, scope: string): CommandResult {
    const policy = { kind: 'schema', name, scope, partial: [], closed: true, variables: [] } as const;
    return this.cluster(region).commit({ kind: 'set-policy', name, policy, scopeBefore: scope });
  }

  deleteSchema(region: string, name: string, scopeBefore: string): CommandResult {
    return this.cluster(region).commit({ kind: 'set-policy', name, policy: null, scopeBefore });
  }

  /** The scopes of all schemas. */
  schemas(region: string): string[] {
    return new PolicySet(this.cluster(region).first.tables).heads.map(({ scope }) => scope);
  }

  names(region: string, list: string): string[] {
    return readLinkList(this.cluster(region).first.tables, list, '', 1_000);
  }

  /** The resolved value. It opens each part for its origin. */
  value(region: string, environment: string, variable = 'URL'): string | undefined {
    const cluster = this.cluster(region);
    const open = (part: VariableContent): Uint8Array => {
      const { origin, template } = part.details ?? {};
      const literal = cluster.keys.open({ namespace, environment: origin || environment, variable: part.name }, part);
      return template ? filledTemplate({ ...template, literal }, template.parts.map(open)) : literal;
    };
    const found = liveIn(cluster, environment)?.variable(variable);
    return found ? decodeUtf8(open(found)) : undefined;
  }

  resolve(region: string): boolean {
    return resolveNext(this.cluster(region));
  }

  /** Each test states its own rules. */
  protected override check(): void {}

  protected override checkRest(): string | null {
    const running = this.clusters.filter(({ isRunning }) => isRunning);
    if (running.filter(({ name }) => this.resolve(name)).length > 0) return 'a propagation is pending';
    const contents = new Set<string>();
    for (const cluster of running) {
      const placed = cluster.federation && placedAt(cluster.federation, namespace, 'pay/');
      if (placed?.holding.kind !== 'copy' && placed?.holding.kind !== 'home') continue;
      if (lacksPolicies(placed.placement)) return `${cluster.name} lacks schemas`;
      const names = this.names(cluster.name, linkLists.linked(namespace, 'pay/'));
      contents.add(
        JSON.stringify(names.map((name) => [name, this.value(cluster.name, name), linksOf(liveIn(cluster, name)!.properties)])),
      );
    }
    return unrestOf(this.clusters, this.record) ?? (contents.size > 1 ? 'linked environments differ' : null);
  }
}

/** One step of the due worker. Returns false if nothing is pending. */
export function resolveNext(cluster: Cluster): boolean {
  const due = nextDue(cluster.first.tables);
  if (due !== null) cluster.commit({ kind: 'resolve', list: due.list, after: due.after, checks: [] });
  return due !== null;
}

/** Sets the template `URL`. */
export function templateOf({ keys }: Cluster, environment: string, text: string): Operation {
  const template = parseTemplate(text);
  assert('literal' in template, 'the template is valid');
  const sealed = keys.seal({ namespace, environment, variable: 'URL' }, template.literal);
  return setOf(environment, 'URL', '', { ...sealed, references: template.references });
}

/** Replaces the link grants of a source. */
export function grantOf(environment: string, scopes: readonly string[] = ['']): Operation {
  return {
    kind: 'link-grants',
    environment,
    give: scopes.map((scope) => ({ scope, variables: [] })),
    revoke: [],
    replaces: true,
  };
}

/** Begins with the regions eu, us and ap. The home of `pay/` is eu, and `pay/a` inherits from `pay/base`. */
export function linkedScenario(steps: (world: LinkedWorld) => Promise<void>, seed = 1): () => Promise<void> {
  return () => {
    const world = new LinkedWorld(seed);
    const run = async (): Promise<void> => {
      await world.federate(['eu', 'us', 'ap']);
      world.createBase('eu', 'pay/base');
      world.inherit('eu', 'pay/a', 'pay/base');
      await world.place('eu');
      await world.rest();
      await steps(world);
    };
    return world.scheduler.run(run());
  };
}
