import { describePostgres, wholeRotationTest } from './postgres-suite.ts';

describePostgres(15, wholeRotationTest);
