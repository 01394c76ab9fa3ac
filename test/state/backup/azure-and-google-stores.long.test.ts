import { Azurite, FakeGcs } from '../../support/object-stores.ts';
import { describeObjectStore } from './object-store-tests.ts';

await describeObjectStore(Azurite);
await describeObjectStore(FakeGcs);
