import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test } from '@jest/globals';

import { encryptedSecretsTest, leaks, searched } from './leak-search.ts';
import { PlantedSecrets } from './planted.ts';
import { backupsIn, secretCount, useSecrets } from './used-secrets.ts';

describe('200 secrets that were used in every possible way, and sent in a snapshot', () => {
  encryptedSecretsTest('snapshot');

  test('the search finds every secret in a cluster without encryption', async () => {
    const planted = new PlantedSecrets('plain', secretCount);
    const used = await useSecrets(planted, true, 'snapshot');
    const found = new Set<string>();
    for (const secrets of searched(used, planted).values()) for (const text of secrets) found.add(text);
    expect(planted.values.filter((text) => !found.has(text))).toEqual([]);
    expect(await leaks(used, planted)).not.toEqual([]);
    // The backups contain them too. Caches, home directories and temporary files contain none.
    const foundOutside = planted.inFolder(used.left);
    const backups = [join(used.left, 'by-hand.backup'), ...backupsIn(join(used.left, 'scheduled'))];
    expect([...foundOutside.keys()].toSorted()).toEqual(backups.toSorted());
    for (const backup of backups) expect(planted.values.filter((text) => !foundOutside.get(backup)!.has(text))).toEqual([]);
    expect(readdirSync(join(used.left, 'home'), { recursive: true })).toContain('.config/env-cli/contexts.json');
  }, 600_000);
});
