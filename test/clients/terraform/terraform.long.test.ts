import { jest } from '@jest/globals';

import { describeProvider } from './provider-suite.ts';
import { rareCases } from './rare-cases.ts';

jest.setTimeout(300_000);

describeProvider('terraform', rareCases);
