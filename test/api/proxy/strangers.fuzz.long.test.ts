import { fuzzStrangers } from './strangers.ts';

await fuzzStrangers(25);
