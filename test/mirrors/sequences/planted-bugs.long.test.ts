import { jest } from '@jest/globals';

import { plantedBugTests } from './planted-bug-tests.ts';
import { plantedBugs } from './planted-bugs.ts';

jest.setTimeout(1_800_000);

// sequences.platforms.test.ts plants the first one.
plantedBugTests(plantedBugs.slice(1));
