import type { TargetKind } from '@env-cli/provider-common';
import { listKinds } from '@env-cli/provider-lists';

import { mirrorProviders } from './providers.ts';

/** All kinds of targets. */
export const targetKinds: readonly TargetKind[] = [...Object.values(mirrorProviders), ...listKinds];
