import type { CallRate } from '@env-cli/outbox';

/** Rates of calls, by the groups in which a store counts them. */
export type Quotas = Readonly<Record<string, CallRate>>;

/** The throughput setting of the account. AWS charges for `high`. */
export type SsmThroughput = 'default' | 'high';

const rate = (callsPerSecond: number, callsBurst: number): CallRate => ({ callsPerSecond, callsBurst });

/**
 * Rates of Parameter Store per account and region (AWS General Reference, "Systems Manager endpoints and quotas"). All reads
 * together have 40 calls per second. PutParameter has 3, or 10 with higher throughput. The rate of tags is not published, so the
 * mirror uses the rate of the management calls. If AWS throttles earlier, the mirror reduces its rate.
 */
export const ssmQuotas: Readonly<Record<SsmThroughput, Quotas>> = {
  default: { read: rate(36, 20), tags: rate(10, 10), describe: rate(1, 2), write: rate(3, 3), mark: rate(5, 5) },
  high: { read: rate(100, 50), tags: rate(10, 10), describe: rate(1, 2), write: rate(10, 10), mark: rate(5, 5) },
};

/**
 * Rates of Secrets Manager per account and region (User Guide, "Secrets Manager quotas"). Writes of values and labels together
 * have 50 calls per second, tags 50, batch reads 100 and reads 10,000. The mirror uses only a part of each rate.
 */
export const secretsManagerQuotas: Quotas = {
  read: rate(500, 100),
  batch: rate(90, 20),
  list: rate(50, 10),
  write: rate(45, 10),
  mark: rate(45, 10),
};

/**
 * Number of writes of a secret without a pause. After that, AWS recommends at most one write in 10 minutes, because it keeps
 * every version for 24 hours and rejects new ones above a limit (User Guide, "Secrets Manager quotas"). This makes at most 164
 * versions per day.
 */
export const secretWritesBurst = 20;

/**
 * Rates of Lambda per account and region (Developer Guide, "Lambda quotas"). All calls that manage functions together have 15 calls per second, so
 * the mirror uses less than half of them for each group.
 */
export const lambdaQuotas: Quotas = { read: rate(6, 6), write: rate(3, 3) };

/**
 * Rates of ECS per account and region. AWS counts groups of operations separately (API Reference, "Request throttling"), and the mirror uses rates
 * that suit all of them.
 */
export const ecsQuotas: Quotas = { read: rate(10, 20), write: rate(1, 5) };
