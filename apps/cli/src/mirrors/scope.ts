import type { Mirror } from '@env-cli/client';

/** The scope of a mirror. A prefix that also selects longer names ends in `*`. */
export function formatScope({ scope, prefix }: Mirror): string {
  return scope ?? (prefix === '' ? '/' : prefix.endsWith('/') ? prefix : `${prefix}*`);
}
