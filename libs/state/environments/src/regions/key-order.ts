import { correctionsLevel } from '@env-cli/keyspace';
import type { KeyOrder } from '@env-cli/regions';

export function keyOrderAt(featureLevel: number): KeyOrder {
  return featureLevel >= correctionsLevel ? 'sorted' : 'as-created';
}
