import { describe } from '@jest/globals';

import { regionsUpgradeTests } from './regions-upgrade.ts';

describe('an upgrade of two regions under load from 0.4.0, the first release with regions', () => {
  regionsUpgradeTests({ build: 'level-4-f1b3e8d', protection: { selfApproval: true }, protectionLevel: 5, refusesDrills: true });
});
