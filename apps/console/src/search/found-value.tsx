import type { Variable } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { Mask, Value } from '../values/value.tsx';

export function FoundValue({ variable }: { readonly variable: Variable }): ReactNode {
  return variable.secret ? <Mask /> : <Value value={variable.value ?? ''} />;
}
