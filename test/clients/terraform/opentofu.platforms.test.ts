import { jest } from '@jest/globals';

import { mainCases } from './main-cases.ts';
import { describeProvider } from './provider-suite.ts';

jest.setTimeout(300_000);

describeProvider('terraform', mainCases);
