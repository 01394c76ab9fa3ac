import { LossScope, type Survival as WireSurvival } from '@env-cli/wire';

/** Whether a quorum remains after the loss of any one member, zone or region. */
export interface Survival {
  readonly scope: 'member' | 'zone' | 'region';
  readonly survives: boolean;
  /** The member ids, zones (as `REGION/ZONE`) or regions without which no quorum remains. */
  readonly needed: readonly string[];
}

const scopeNames: Readonly<Record<number, Survival['scope']>> = {
  [LossScope.MEMBER]: 'member',
  [LossScope.ZONE]: 'zone',
  [LossScope.REGION]: 'region',
};

/**
 * Skips scopes that this client does not know.
 *
 * @internal
 */
export function survivalOf(all: readonly WireSurvival[]): Survival[] {
  return all.flatMap(({ scope, survives, needed }) => {
    const name = scopeNames[scope];
    return name === undefined ? [] : [{ scope: name, survives, needed }];
  });
}
