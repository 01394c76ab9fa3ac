import { readProgress } from '@env-cli/keyspace';
import { follows, isExact, type NameRange, placedById, regionNumbered } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import { pagesOf, RangeDigest, readPage } from '../pages.ts';
import { askRegion, destinationOf, envelopeOf } from '../region-calls.ts';

/** The pause after each page. A comparison then takes a few percent of a thread in both regions. */
const pagePauseMs = 100;

/**
 * Anti-entropy: compares a copy with its home, page by page, and repairs the first range that differs. The home reads each page at
 * the position of the copy, so changes on their way are no difference.
 */
export async function compareCopy(local: LocalRegion, id: number, signal: AbortSignal): Promise<void> {
  for (let after: string | null = ''; after !== null;) {
    after = await comparePage(local, id, after, signal);
    await local.pause(pagePauseMs, signal);
  }
}

/** Returns the name after which to continue, or null. */
async function comparePage(local: LocalRegion, id: number, after: string, signal: AbortSignal): Promise<string | null> {
  const own = await local.read('any', (federation, tables) => {
    const placed = federation && placedById(federation, id);
    if (federation === null || placed?.holding.kind !== 'copy') return null;
    const { placement, holding: copy } = placed;
    const home = regionNumbered(federation, copy.source);
    if (home === null || !isExact(copy) || !follows(copy, placement.tenure)) return null;
    const page = readPage(tables, placement, { after, upTo: null }, null);
    return { federation, placement, copy, home, page, revision: readProgress(tables).revision };
  });
  if (own === null) return null;
  const { federation, placement, copy, home, page } = own;
  const sample = page.environments[Math.floor(local.ports.random() * page.environments.length)]?.name ?? '';
  const request = {
    ...envelopeOf(federation, home),
    id,
    epoch: copy.epoch,
    position: copy.position,
    range: { after, upTo: page.next },
    sample,
  };
  const { body } = await askRegion(local, destinationOf(home, placement), 'compare', request, signal);

  const range: NameRange = { after, upTo: body.next ?? page.next };
  const digest = new RangeDigest(local.ports.keys, sample);
  for await (const part of pagesOf(local, placement, range, own.revision)) digest.add(federation, placement, part);
  if (digest.end() === body.digest) return range.upTo;
  local.ports.report({ kind: 'difference', region: home.name, scope: placement });
  await local.change({ kind: 'repair', id, range });
  return null;
}
