import type { ImportFormat, StructureOptions } from '@env-cli/formats';

import type { EmptyFlags } from '../../writing/kept-values.ts';
import type { RotatedFlags } from '../../writing/rotated-values.ts';
import type { WriteFlags } from '../../writing/write.ts';

export interface ImportFlags extends WriteFlags, EmptyFlags, RotatedFlags, StructureOptions {
  readonly create?: boolean;
  readonly secret?: boolean;
  readonly secretNames?: readonly string[];
  readonly plainNames?: readonly string[];
  readonly detectSecrets?: boolean;
  /** No flag: the import has too many writes for previews and questions. */
  readonly isBulk?: boolean;
  readonly format?: ImportFormat | 'jsonl';
  /** Replace references in dotenv files by the values of earlier lines. */
  readonly resolveReferences?: boolean;
  /** Store values of dotenv files that have references as templates. */
  readonly templates?: boolean;
  /** Store values of dotenv files as they are written, although other programs interpret them. */
  readonly keepText?: boolean;
  /** Keep the comments above the lines of a dotenv file. */
  readonly comments?: boolean;
  /** In a folder: the names or paths to leave out. */
  readonly exclude?: readonly string[];
  /** Accept JSON Lines with links, and import their resolved values. */
  readonly flatten?: boolean;
  readonly timeout?: string;
}
