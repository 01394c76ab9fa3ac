import { describe } from '@jest/globals';

import { regionsUpgradeTests } from './regions-upgrade.ts';

describe('an upgrade of two regions under load from 0.6.0', () => {
  regionsUpgradeTests({
    build: 'level-6-b6c5635',
    protection: { selfApproval: true, emergency: ['oncall'] },
    protectionLevel: 6,
    refusesDrills: false,
  });
});
