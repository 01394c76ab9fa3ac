import { serveGossip } from '../gossip.ts';
import type { LocalRegion } from '../local-region.ts';
import { type Method, methods, type RequestOf, type ResponseOf } from '../messages.ts';
import type { Received, RegionHandler } from '../ports.ts';
import { requestOf } from '../region-calls.ts';
import { serveShared } from '../shared/serve-shared.ts';
import { admitRegion } from './admission.ts';
import { regionStateOf } from './region-state.ts';
import { serveCompare, serveCount, servePolicies, serveStart } from './serve-copy.ts';
import { serveFeed } from './serve-feed.ts';
import { serveCheck, serveJoin } from './serve-join.ts';
import { serveNews } from './serve-news.ts';

type Serve<M extends Method> = (
  local: LocalRegion,
  request: Received<RequestOf<M>>,
  signal: AbortSignal,
) => Promise<ResponseOf<M>> | AsyncIterable<ResponseOf<M>>;

const servers: { readonly [M in Method]: Serve<M> } = {
  check: serveCheck,
  join: serveJoin,
  news: serveNews,
  state: (local, { peer, body }) =>
    local.read('strong', (state, tables) => regionStateOf(admitRegion(state, body, peer), tables, peer, local.ports.siteRisk())),
  start: serveStart,
  count: serveCount,
  feed: serveFeed,
  compare: serveCompare,
  shared: serveShared,
  policies: servePolicies,
  gossip: serveGossip,
};

/** The calls that each member serves for other regions, by the names of their methods. */
export function regionHandlers(local: LocalRegion): ReadonlyMap<string, RegionHandler> {
  return new Map(
    (Object.keys(servers) as Method[]).map((method) => [method, (request, signal) => serve(local, method, request, signal)]),
  );
}

async function* serve<M extends Method>(
  local: LocalRegion,
  method: M,
  { peer, body }: Received,
  signal: AbortSignal,
): AsyncGenerator<ResponseOf<M>> {
  const result = servers[method](
    local,
    { peer, body: requestOf<unknown>(methods[method].request, body) as RequestOf<M> },
    signal,
  );
  if (Symbol.asyncIterator in result) yield* result;
  else yield await result;
}
