import type { CommandResult } from '@env-cli/environments';
import { addRegion, findPlacement, moveHome, type PlacementRequest, setPlacement, takeHome } from '@env-cli/federation';
import type { EnvironmentReader } from '@env-cli/keyspace';
import type { FederationEvent, Holding, Scope } from '@env-cli/regions';
import { decodeUtf8 } from '@env-cli/support';

import type { Applied } from './cluster.ts';
import { namespace, setOf } from './commands.ts';
import { addressOf } from './links.ts';
import { World } from './world.ts';
import { conflictsOf, liveIn } from './write-record.ts';

/** The placement of a scenario. */
export const pay: Scope = { namespace, prefix: 'pay/' };

/** A world with short forms for the steps of a test. Each environment has one variable. */
export class Scenario extends World {
  set(region: string, name: string, value: string): CommandResult {
    return this.write(region, [setOf(name, 'VALUE', value)]);
  }

  get(region: string, name: string): string | null {
    return this.#valueOf(region, liveIn(this.cluster(region), name));
  }

  /** `NAME=VALUE` for each conflict. */
  conflicts(region: string): string[] {
    return conflictsOf(this.cluster(region)).map(
      ({ name, environment }) => `${name}=${this.#valueOf(region, environment) ?? 'deleted'}`,
    );
  }

  holding(region: string): Holding | null {
    return findPlacement(this.cluster(region).federation!, pay)?.holding ?? null;
  }

  add(region: string, name: string, force = false): Promise<void> {
    return addRegion(this.admin(region), { name, addresses: [addressOf(name)], force });
  }

  place(region: string, request: Partial<PlacementRequest> = {}): Promise<void> {
    return setPlacement(this.admin(region), { ...pay, force: false, ...request });
  }

  move(from: string, to: string): Promise<void> {
    return moveHome(this.admin(from), pay, to);
  }

  force(to: string, acceptsIncomplete = false): Promise<string[]> {
    return takeHome(this.admin(to), { ...pay, acceptsIncomplete });
  }

  pass(seconds: number): Promise<void> {
    return this.scheduler.sleep(seconds * 1_000);
  }

  /** Ends all cuts, and waits until the regions agree. */
  heal(): Promise<void> {
    this.links.heal();
    return this.rest();
  }

  /** Calls `act` right after the next event of this kind. */
  on(kind: FederationEvent['kind'], act: () => unknown): void {
    const observer = ({ body }: Applied): void => {
      if (body.kind === 'change-regions' && body.event.kind === kind && this.observers.delete(observer)) act();
    };
    this.observers.add(observer);
  }

  #valueOf(region: string, environment: EnvironmentReader | null): string | null {
    const cursor = environment?.variables();
    if (!cursor?.next()) return null;
    return decodeUtf8(
      this.cluster(region).keys.open({ namespace, environment: environment!.name, variable: cursor.name }, cursor),
    );
  }
}

/** The body of a test. It begins with the regions eu, us and ap, and with `pay/a=1` in all of them. The home is eu. */
export function scenario(steps: (world: Scenario) => Promise<void>): () => Promise<void> {
  return () => {
    const world = new Scenario(1);
    const run = async (): Promise<void> => {
      await world.federate(['eu', 'us', 'ap']);
      world.set('eu', 'pay/a', '1');
      await world.place('eu');
      await world.rest();
      await steps(world);
    };
    return world.scheduler.run(run());
  };
}
