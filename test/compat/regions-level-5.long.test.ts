import { describe } from '@jest/globals';

import { regionsUpgradeTests } from './regions-upgrade.ts';

describe('an upgrade of two regions under load from 0.5.0', () => {
  regionsUpgradeTests({
    build: 'level-5-5b21c1f',
    protection: { selfApproval: true, emergency: ['oncall'] },
    protectionLevel: 6,
    refusesDrills: false,
  });
});
