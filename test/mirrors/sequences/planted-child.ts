/** Plants the bug whose name is the argument, and prints the first failure as JSON. The bug stays in the loaded modules of this process. */
import { importPlanted } from '../../../libs/consensus/simulation/src/mutant-loader.ts';
import { plantedBugs } from './planted-bugs.ts';
import type * as Seeds from './seeds.ts';

const seedsMax = 300;

const { name, edit, isOfRestores } = plantedBugs.find((bug) => bug.name === process.argv[2])!;
const { firstFailure, restores } = (await importPlanted(
  { name, edits: [edit] },
  import.meta.resolve('./seeds.ts'),
)) as typeof Seeds;
process.stdout.write(JSON.stringify(await firstFailure(1, seedsMax, undefined, isOfRestores && restores)));
