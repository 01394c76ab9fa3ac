import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type AccessRules, listTokens, type NameRange, type ServiceToken } from '@env-cli/access';
import type { ReadTables } from '@env-cli/keyspace';
import type { AccessTokenSchema } from '@env-cli/wire';

import type { TokenUses } from '../../calls/rights/token-uses.ts';
import { placeOfService } from './token-rights.ts';

/** An ended token is listed for this time. The state keeps it longer, but a list must not grow with each replaced token. */
const listedAfterEndMs = 30 * 86_400_000;
/** Tokens that one page reads, including those that it omits. */
const readRowsMax = 5_000;

type Position = Pick<ServiceToken, 'service' | 'id'>;

/** One page of a list of tokens. `last` is the position for the next page, or null at the end. */
export function tokenPage(
  tables: ReadTables,
  services: readonly NameRange[],
  after: Position | null,
  rowsMax: number,
): { readonly page: readonly ServiceToken[]; readonly last: Position | null } {
  const oldestEndMs = Date.now() - listedAfterEndMs;
  const page: ServiceToken[] = [];
  let last = after;
  for (let readRows = 0; page.length < rowsMax && readRows < readRowsMax;) {
    const limit = rowsMax - page.length;
    const found = listTokens(tables, services, { after: last, limit });
    page.push(...found.filter(({ untilMs }) => untilMs > oldestEndMs));
    if (found.length < limit) return { page, last: null };
    last = found.at(-1)!;
    readRows += limit;
  }
  return { page, last };
}

export function tokenMessageOf(
  { tables, rules, uses }: { readonly tables: ReadTables; readonly rules: AccessRules; readonly uses: TokenUses },
  token: ServiceToken,
): MessageInitShape<typeof AccessTokenSchema> {
  const { id, untilMs, madeBy, madeAtMs, reason } = token;
  const [usedMs, place] = [uses.lastDayOf(tables, id), placeOfService(token)];
  return {
    id,
    namespace: place.namespace,
    service: place.name,
    expireTime: timestampFromMs(untilMs),
    createdBy: madeBy,
    createTime: timestampFromMs(madeAtMs),
    reason,
    ...(usedMs === null ? {} : { lastUseDay: timestampFromMs(usedMs) }),
    blocked: !rules.acceptsProof(`service:${token.service}`, madeAtMs),
  };
}
