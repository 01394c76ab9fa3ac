import { create } from '@bufbuild/protobuf';
import { Redactions } from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import type { CallOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';

export interface RedactOptions extends CallOptions {
  /** Only checks the call. Defaults to false. */
  readonly dryRun?: boolean;
}

export interface RedactAnswer {
  readonly header: Header;
  /** The values that ended up to this revision are hidden. */
  readonly revision: number;
  /** The other regions that can have the history of the environment. Each needs its own call. */
  readonly otherRegions: readonly string[];
}

export async function redact(calls: Calls, name: string, variable: string, options: RedactOptions): Promise<RedactAnswer> {
  const method = Redactions.method.redact;
  const request = create(method.input, { namespace: calls.namespace(options), name, variable, dryRun: options.dryRun ?? false });
  const how = { repeatable: 'repeatable', began: null } as const;
  const { header, revision, otherRegions } = await calls.unary(method, request, calls.bounds(options), how);
  return { header: headerOf(header), revision: numberOf(revision), otherRegions };
}
