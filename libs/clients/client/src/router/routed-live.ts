import { EnvCliError } from '../errors/error.ts';
import { isUnavailable } from '../live/failure-rule.ts';
import type { LiveServices } from '../live/live.ts';
import type { Scope } from './region-link.ts';
import type { Routing } from './routing.ts';
import { ScopeFollower } from './scope-follower.ts';

/** What a live environment needs to follow its name through all regions. */
export function routedServices(routing: Routing, scope: Scope, onEnded: LiveServices['onEnded']): LiveServices {
  return {
    addresses: routing.links.flatMap(({ client }) => client.parts.addresses),
    seen: () => routing.save(scope),
    onEnded,
    follow: ({ target, listener, signal }, cached) => {
      if (target.origin != null) routing.restore(scope, target.origin);
      const follower: ScopeFollower = new ScopeFollower(routing, scope, {
        ...target,
        signal,
        isContinued: cached !== null,
        hasEarlierValues: target.origin != null,
        onUpdate: ({ changed: [environment] }, lag) => {
          if (environment !== undefined) listener.onState(environment, lag);
          if (follower.environments.size > 0) return;
          if (!listener.hasValues())
            throw new EnvCliError({ reason: 'ENVIRONMENT_NOT_FOUND', message: `the environment ${scope.name} does not exist` });
          listener.onDeleted();
        },
        onConfirmed: listener.onConfirmed,
        onFailure: (error, isWithdrawn) => {
          if (!listener.hasValues() && !isUnavailable(error)) throw error;
          if (isWithdrawn) listener.onDeleted();
          listener.onUnavailable(error);
        },
      });
      return follower.run();
    },
  };
}
