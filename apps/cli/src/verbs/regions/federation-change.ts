import type { CallOptions, Placement } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';

/** Changes of a federation have a longer default timeout than other calls. A chosen one applies as it is. */
export function changeOptions({ settings }: Invocation): CallOptions {
  return settings.origins.timeout.from === 'default' ? {} : { timeoutMs: settings.timeoutMs };
}

export async function printChange(invocation: Invocation, response: object, message: string): Promise<void> {
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, message);
}

/** Names a placement in a proposed command. */
export function placementWords({ namespace, prefix }: Pick<Placement, 'namespace' | 'prefix'>): string {
  return `${shellWord(prefix)} -n ${shellWord(namespace)}`;
}
