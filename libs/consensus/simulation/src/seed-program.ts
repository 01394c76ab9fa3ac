import type { Mutant } from './mutants.ts';
import type { SeedResults } from './seed-results.ts';

type RunSeeds = (firstSeed: number, goesOn: (runs: number) => boolean, trace?: (line: string) => void) => Promise<SeedResults>;

/** A simulation without Raft. */
interface Simulation {
  readonly run: RunSeeds;
  readonly mutants: readonly Pick<Mutant, 'name' | 'edits'>[];
  readonly canFind: (seed: number, mutant: string) => boolean;
  readonly lateSeeds?: Readonly<Record<string, number>>;
}

/** The flags of the simulations. */
export const simulationNames = ['regions', 'requests', 'links'] as const;

export type SimulationName = (typeof simulationNames)[number];

export async function loadSimulation(name: SimulationName): Promise<Simulation> {
  if (name === 'links') {
    const [{ runLinkSeeds }, { linkMutants }] = await Promise.all([import('./links/seeds.ts'), import('./links/mutants.ts')]);
    return { run: runLinkSeeds, mutants: linkMutants, canFind: () => true };
  }
  if (name === 'requests') {
    const [{ runRequestSeeds }, { requestMutants, lateSeeds }] = await Promise.all([
      import('./regions/seeds.ts'),
      import('./regions/protected/mutants.ts'),
    ]);
    return { run: runRequestSeeds, mutants: requestMutants, canFind: () => true, lateSeeds };
  }
  const [{ runRegionSeeds, isSharedSeed, isSpreadSeed }, { regionMutants, lateSeeds }] = await Promise.all([
    import('./regions/seeds.ts'),
    import('./regions/mutants.ts'),
  ]);
  return {
    run: runRegionSeeds,
    mutants: regionMutants,
    canFind: (seed, mutant) =>
      isSharedSeed(seed) === mutant.startsWith('shared:') && (isSpreadSeed(seed) || !mutant.includes('slot')),
    lateSeeds,
  };
}

export interface SeedsRequest {
  readonly firstSeed: number;
  readonly runsMax: number | null;
  readonly minutes: number | null;
  readonly traces: boolean;
}

/** Runs seeds, and prints what they reached. Returns false if a rule broke. */
export async function showSeeds(
  simulation: SimulationName,
  { firstSeed, runsMax, minutes, traces }: SeedsRequest,
): Promise<boolean> {
  const { run } = await loadSimulation(simulation);
  const startMs = performance.now();
  let endMs = startMs + (minutes ?? Infinity) * 60_000;
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => (endMs = 0));
  const goesOn = (done: number): boolean => done !== runsMax && performance.now() < endMs;
  const { runs, events, virtualMs, counts, failed } = await run(firstSeed, goesOn, traces ? print : undefined);
  for (const name of Object.keys(counts).toSorted()) print(`  ${name}: ${counts[name]}`);
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const time = virtualMs === undefined ? '' : `${(virtualMs / 1000).toFixed(0)} s of virtual time, `;
  print(`${runs} runs from seed ${firstSeed} in ${seconds} s: ${time}${events} events`);
  if (failed === null) print('no rule was broken');
  else
    print(
      `BROKEN by seed ${failed.seed}: ${failed.message}\n  replay: npm run simulate -- --${simulation} --seed ${failed.seed} --trace`,
    );
  return failed === null;
}

/** Plants each bug whose name contains `text`, and prints a seed that finds it. Returns false unless all are found. */
export async function plantBugs(simulation: SimulationName, text: string, firstSeed: number, runsMax: number): Promise<boolean> {
  // The loader needs the compiler, which takes long to import.
  const { importPlanted } = await import('./mutant-loader.ts');
  const selected = (await loadSimulation(simulation)).mutants.filter(({ name }) => name.includes(text));
  if (selected.length === 0) print(`no planted bug has '${text}' in its name`);
  let areFound = selected.length > 0;
  for (const mutant of selected) {
    const planted = (await importPlanted(mutant, './seed-program.ts')) as { readonly loadSimulation: typeof loadSimulation };
    const { run, canFind, lateSeeds } = await planted.loadSimulation(simulation);
    let failed: SeedResults['failed'] = null;
    const lateSeed = lateSeeds?.[mutant.name];
    if (lateSeed !== undefined) ({ failed } = await run(lateSeed, (runs) => runs < 1));
    for (let seed = firstSeed; failed === null && seed < firstSeed + runsMax; seed++)
      if (canFind(seed, mutant.name)) ({ failed } = await run(seed, (runs) => runs < 1));
    print(
      failed === null ? `NOT FOUND: ${mutant.name}` : `seed ${failed.seed}: ${mutant.name} (${failed.message.split(':')[0]})`,
    );
    areFound &&= failed !== null;
  }
  return areFound;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
