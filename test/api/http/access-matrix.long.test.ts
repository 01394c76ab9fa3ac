import { places } from '../../../apps/server/src/testing/access-matrix.ts';
import { accessMatrixTest, useSides } from './protocol-sides.ts';

useSides();

accessMatrixTest(Object.values(places));
