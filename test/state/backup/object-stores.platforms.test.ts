import { Seaweed } from '../../support/object-stores.ts';
import { describeObjectStore } from './object-store-tests.ts';

await describeObjectStore(Seaweed);
