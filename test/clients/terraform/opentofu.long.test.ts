import { jest } from '@jest/globals';

import { mainCases } from './main-cases.ts';
import { describeProvider } from './provider-suite.ts';
import { rareCases } from './rare-cases.ts';

jest.setTimeout(300_000);

describeProvider('tofu', () => {
  rareCases();
  mainCases();
});
