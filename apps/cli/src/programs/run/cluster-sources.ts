import type { Client, GetAnswer, TrafficRouter } from '@env-cli/client';

import { outdatedNotice, printNotice } from '../../consuming/update-notices.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { FrozenNotices } from '../../output/frozen-notices.ts';
import { withRouter } from '../../routing/router.ts';
import { liveSource } from './live-source.ts';
import { OneStateReader } from './one-state.ts';
import { revealedVariables, type Source, type SourceState } from './source.ts';

/** A user who corrects a grant often waits for the command. */
const firstDeniedPauseMs = 1000;

/** Reads one state of the environments, and closes the connection. */
export function readSources(invocation: Invocation, names: readonly string[]): Promise<readonly SourceState[]> {
  return withEnvironments(invocation, names, (environments) =>
    environments.map(({ environment: { name, variables } }) => ({ name, variables: revealedVariables(name, variables) })),
  );
}

/** Starts like {@link readSources}, with the same errors. The sources then follow the cluster until `work` ends. */
export function withLiveSources<T>(
  invocation: Invocation,
  names: readonly string[],
  work: (sources: readonly Source[]) => Promise<T>,
): Promise<T> {
  const { token } = invocation.settings;
  return withEnvironments(invocation, names, (environments, client, frozen) => {
    const follow = ({ environment, header }: GetAnswer): Source => {
      const options = {
        handover: { environment, token: header.token, firstDeniedPauseMs },
        ...(token !== undefined && { token }),
      };
      return liveSource(client.live(environment.name, options), frozen, { pollsHome: true });
    };
    return work(environments.map(follow));
  });
}

function withEnvironments<T>(
  invocation: Invocation,
  names: readonly string[],
  work: (environments: readonly GetAnswer[], client: Client | TrafficRouter, frozen: FrozenNotices) => T | Promise<T>,
): Promise<T> {
  const { io, settings } = invocation;
  const frozen = new FrozenNotices((sentence) => void printNotice(io, sentence));
  const read = async (client: Client | TrafficRouter): Promise<T> => {
    const environments = await new OneStateReader(invocation, client).read(names);
    for (const { environment, lag } of environments) {
      frozen.update(environment);
      if (lag?.problem != null) await printNotice(io, outdatedNotice(environment.name, lag.problem));
    }
    return await work(environments, client, frozen);
  };
  return settings.regions.length === 0 ? withClient(invocation, read) : withRouter(invocation, read);
}
