import { rm } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';

import type { Live, LiveCacheOptions } from '@env-cli/client';

import { CliError } from '../../errors/cli-error.ts';
import { requireRevealed } from '../../formats/require-revealed.ts';
import type { Invocation } from '../../invocation.ts';
import { formatAge } from '../../output/text.ts';
import { noteIgnoredToken } from '../../settings/credentials.ts';
import { readLogins } from '../../settings/logins.ts';
import { requireContextFiles } from '../../settings/settings.ts';
import { connectAgent } from '../agent/agent-router.ts';
import type { Source, SourceListener } from './source.ts';
import { printNotice } from './update-notices.ts';

/** A live environment has no event for an outage. */
const statusCheckMs = 1000;

/**
 * Runs `work` with environments from the cluster, or from the cache if the cluster is unavailable. They follow the cluster until `work`
 * ends, also without `--watch`, so that a revocation removes their cache.
 */
export async function withCachedSources<T>(
  invocation: Invocation,
  names: readonly string[],
  cache: LiveCacheOptions,
  work: (sources: readonly Source[]) => Promise<T>,
): Promise<T> {
  const { io, settings } = invocation;
  requireContextFiles(settings);
  await noteIgnoredToken(io, settings);
  const { router } = await connectAgent(invocation, false);
  try {
    const lives = names.map((name) => router.live(name, { cache: { ...cache, afterMs: settings.connectTimeoutMs } }));
    const starts = lives.map((live) => start(invocation, live));
    // The first refusal must not cancel the others, because each removes its own cache.
    await Promise.allSettled(starts);
    for (const [at, environment] of names.entries()) {
      invocation.attempt = { environment };
      await starts[at];
    }
    for (const { name, status } of lives.filter((live) => live.status.source === 'cache')) {
      const age = formatAge(new Date(io.now().getTime() - status.ageMs!), io.now());
      await printNotice(
        io,
        `using revision ${status.revision} of ${name} from the cache, confirmed ${age}: ${status.problem?.message}`,
      );
    }
    const result = await work(lives.map(sourceOf));
    for (const live of lives) {
      await live.close();
      const problem = live.status.cache?.problem ?? null;
      if (problem !== null) await printNotice(io, `${live.name}: ${problem}`);
    }
    return result;
  } finally {
    await router.close();
  }
}

/** For the SDK, a missing token is an outage. A login that cannot be renewed counts as a revocation, because the issuer may have removed the user. */
async function start({ io, settings }: Invocation, live: Live<unknown>): Promise<void> {
  const { problem, cache } = (await live.ready).status;
  // Only a login fails with an error of this program.
  if (!(problem?.cause instanceof CliError)) return;
  const logins = readLogins(io.env);
  if ([settings, ...settings.regions].some(({ endpoint }) => typeof logins[endpoint]?.refreshToken === 'string')) return;
  await live.close();
  await rm(cache!.path, { force: true });
  throw problem.cause;
}

function sourceOf(live: Live<unknown>): Source {
  return {
    name: live.name,
    get variables() {
      return requireRevealed(live.name, live.environment.variables);
    },
    get revision() {
      return live.status.revision;
    },
    follow: (listener) => follow(live, listener),
  };
}

async function follow(
  live: Live<unknown>,
  { signal, onChange, onDeleted, onStopped, onResumed }: SourceListener,
): Promise<never> {
  live.onChange(onChange);
  // The environment can have changed during the start of the command.
  onChange();
  for (let wasDeleted = false; ;) {
    await setTimeout(statusCheckMs, undefined, { signal });
    const { problem, deleted } = live.status;
    if (problem !== null) {
      onStopped(problem);
      continue;
    }
    onResumed();
    if (deleted && !wasDeleted) onDeleted();
    wasDeleted = deleted;
  }
}
