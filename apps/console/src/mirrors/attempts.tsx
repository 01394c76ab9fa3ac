import { timestampDate } from '@bufbuild/protobuf/wkt';
import type { EnvironmentDelivery } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { counted } from '../base/wording.ts';

const times = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });

/** How often a delivery has failed, and when it is tried again. */
export function Attempts({ delivery }: { readonly delivery: EnvironmentDelivery }): ReactNode {
  const { error, attempts, nextAttemptTime } = delivery;
  if (error === '' || attempts === 0) return null;
  return (
    <small>
      {counted(attempts, 'failed attempt')}
      {nextAttemptTime && `, next at ${times.format(timestampDate(nextAttemptTime))}`}
    </small>
  );
}
