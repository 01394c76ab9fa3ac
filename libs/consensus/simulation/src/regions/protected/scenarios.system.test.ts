import { type CommandResult, findRequest, requestLimits, requestsAfter } from '@env-cli/environments';
import { moveHome } from '@env-cli/federation';
import { encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { setOf } from '../commands.ts';
import { pay, type Scenario, scenario } from '../scenario.ts';
import { liveIn } from '../write-record.ts';
import { tasksOf } from './leader-worker.ts';
import { checkRows } from './row-checks.ts';

const minuteMs = 60_000;

function schedule(world: Scenario, id: string): CommandResult {
  const cluster = world.cluster('eu');
  const write = { kind: 'write', conditions: [], operations: [setOf('pay/b', 'VALUE', id)] } as const;
  const runMs = cluster.wallMs + minuteMs;
  return cluster.commit({ kind: 'submit-request', submission: encodeUtf8(id), groups: [], rights: [], runMs, write });
}

test(
  'a request and a temporary value each refuse a planned move, and a move that abandons them leaves the expiry',
  scenario(async (world) => {
    const [eu, us] = [world.cluster('eu'), world.cluster('us')];
    const endMs = eu.wallMs + minuteMs;
    world.write('eu', [setOf('pay/a', 'VALUE', '2')], { isAtomic: false, freezes: false, checks: [], temporaryMs: minuteMs });
    await expect(world.move('eu', 'us')).rejects.toThrow('has the temporary value VALUE in pay/a');
    schedule(world, 'first');
    await expect(world.move('eu', 'us')).rejects.toThrow('has the open request 1');
    await moveHome(world.admin('eu'), { ...pay, abandons: true }, 'us');
    for (const task of tasksOf(eu.first, eu.wallMs)) eu.commit(task);
    expect(findRequest(eu.first.tables, 1)?.closure).toMatchObject({ kind: 'failed', obstacle: { code: 'moved' } });
    expect(tasksOf(eu.first, Infinity)).toEqual([]);
    expect(liveIn(us, 'pay/a')?.variable('VALUE')?.details?.expireMs).toBe(endMs);
  }),
);

test(
  'a cluster forgets the request that it closed first, with all its rows',
  scenario(async (world) => {
    const eu = world.cluster('eu');
    const count = requestLimits.closedRequestsMax + 2;
    schedule(world, 'closed last');
    for (let number = 2; number <= count; number++) {
      schedule(world, `request ${number}`);
      eu.commit({ kind: 'close-request', number });
    }
    eu.commit({ kind: 'close-request', number: 1 });
    expect([...requestsAfter(eu.first.tables, 'closed')].slice(0, 2).map(({ number }) => number)).toEqual([1, 4]);
    checkRows(eu);
    // The second member applies the entries, and compares its hashes.
    await world.pass(5);
  }),
);
