import type { KeyOrder } from '@env-cli/regions';

import { correctionsLevel } from '../commands/feature-levels.ts';

export function keyOrderAt(featureLevel: number): KeyOrder {
  return featureLevel >= correctionsLevel ? 'sorted' : 'as-created';
}
