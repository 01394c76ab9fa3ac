import type { ImportFormat, StructureOptions } from '@env-cli/formats';

import type { WriteFlags } from '../environments/write.ts';

export interface ImportFlags extends WriteFlags, StructureOptions {
  readonly create?: boolean;
  readonly replace?: boolean;
  /** With `replace`: accept a file without variables, which removes all variables. */
  readonly allowEmpty?: boolean;
  readonly secret?: boolean;
  readonly secretNames?: readonly string[];
  readonly format?: ImportFormat | 'jsonl';
  /** Replace references in dotenv files by the values of earlier lines. */
  readonly resolveReferences?: boolean;
  /** Store values of dotenv files that have references as templates. */
  readonly templates?: boolean;
  /** Accept JSON Lines with links, and import their resolved values. */
  readonly flatten?: boolean;
  readonly timeout?: string;
}
