import { eventually } from '@env-cli/support/testing';

import { LocalFederation } from '../../regions/federation.ts';
import { arrived, read, write } from '../../regions/values.ts';
import { check, printHeading } from './checks.ts';

const delayMs = 100;
const name = 'payments/prod';

/** Shows a write that crosses the world, the loss of its home, the return of that region, and a merge. */
export async function showRegions(): Promise<void> {
  printHeading(`Three regions, ${delayMs} ms apart in each direction`);
  const federation = await LocalFederation.start({ regions: ['eu', 'us', 'ap'], delayMs: () => delayMs });
  const [eu, us, ap] = [federation.client('eu'), federation.client('us'), federation.client('ap')];
  try {
    await eu.regions.setPlacement('payments/', { copies: 'all' });
    await federation.settled('payments/', 'eu');
    await write(us, name, 'first');
    const startMs = performance.now();
    await write(us, name, 'from us');
    process.stdout.write(
      `  a write in us went to its home eu, and was acknowledged in ${Math.round(performance.now() - startMs)} ms\n`,
    );
    check('a strong read in ap returns it', (await read(ap, name)) === 'from us');

    printHeading('The home region is lost');
    federation.cut('eu');
    await write(eu, 'payments/late', 'only in eu');
    await federation.kill('eu');
    check('ap still serves its copy', (await read(ap, name, 'eventual')) === 'from us');
    await us.regions.movePlacement('payments/', 'us', { force: 'eu is lost' });
    await write(ap, name, 'without eu');
    check('after a forced move to us, writes continue', (await read(us, name)) === 'without eu');

    printHeading('The lost region returns');
    federation.heal();
    await federation.restart('eu');
    await arrived(eu, name, 'without eu');
    await federation.settled('payments/', 'us');
    check('it follows the new home', (await eu.regions.placements()).placements[0]?.home === 'us');
    const listed: string[] = [];
    for await (const conflict of eu.regions.conflicts.list()) listed.push(conflict.name);
    check('it lists the one write that no other region had received', listed.join() === 'payments/late', listed.join());
    await eu.regions.conflicts.take({ name: 'payments/late' });
    check('an operator takes that write, and ap returns it', (await read(ap, 'payments/late')) === 'only in eu');
    await showMerge(federation);
  } finally {
    await federation.close();
  }
}

async function showMerge(federation: LocalFederation): Promise<void> {
  printHeading('A shared environment is written on both sides of a cut');
  const [eu, us, ap] = [federation.client('eu'), federation.client('us'), federation.client('ap')];
  const shared = 'switches/checkout';
  await write(eu, shared, 'on');
  await eu.regions.setPlacement('switches/', { shared: true });
  await federation.settled('switches/', 'eu');
  federation.cut('ap');
  await write(ap, shared, 'off');
  await write(us, shared, 'canary');
  check('ap is cut off, and still accepts a write', (await read(ap, shared)) === 'off');
  federation.heal();
  await arrived(ap, shared, 'canary');
  const { conflict, variables } = await eventually('eu lists the conflict', () => eu.regions.conflicts.get({ name: shared }));
  check('after the cut, the later write of us is the value everywhere', (await read(eu, shared)) === 'canary');
  check('the value of ap is in the list of conflicts', conflict.origin === 'ap' && variables[0]?.after?.value === 'off');
}
