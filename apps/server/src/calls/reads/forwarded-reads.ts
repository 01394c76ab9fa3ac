import { type BatchGetRequest, type GetRequest, View } from '@env-cli/wire';

import type { CallContext } from '../admission/call-context.ts';
import type { ForwardedCall } from '../leader-calls.ts';
import { FieldReader } from '../requests/field-reader.ts';
import { namespaceOf } from '../requests/requested-names.ts';
import type { Encoded } from '../requests/service-definition.ts';
import { type ReadMemory, wholeRead } from './read-memory.ts';

const rememberedPaths: ReadonlySet<string> = new Set(['/envcli.v1.Environments/Get', '/envcli.v1.Environments/BatchGet']);

/** The tags of an environment in both responses, and of its `name` and `modify_revision`. */
const tags = { environment: 0x12, name: 0x12, modifyRevision: 0x38 } as const;

/** Remembers a read that the leader or another region has served. Only this member knows the host of its client. */
export function noteForwarded(
  memory: ReadMemory,
  context: CallContext,
  call: ForwardedCall,
  response: Encoded,
  home: string,
): void {
  if (!rememberedPaths.has(call.path)) return;
  const request = call.request as GetRequest | BatchGetRequest;
  const reader = request.options?.view === View.FULL ? memory.readerOf(context) : null;
  if (reader === null) return;
  const namespace = namespaceOf(request);
  const states = statesIn(response);
  if ('names' in request)
    for (const { name, revision } of states) memory.note(reader, namespace, name, revision, wholeRead, home);
  else memory.note(reader, namespace, request.name, states[0]?.revision ?? Number(request.unlessRevision), request, home);
}

/** Skips the variables, so that no secret is decoded. */
function statesIn(response: Encoded): { name: string; revision: number }[] {
  const fields = new FieldReader(Buffer.from(response.buffer, response.byteOffset, response.length));
  const states = [];
  while (fields.hasField(response.length)) {
    const outer = fields.anyTag();
    if (outer !== tags.environment) {
      fields.skip(outer);
      continue;
    }
    const state = { name: '', revision: 0 };
    for (const end = fields.end(); fields.hasField(end);) {
      const tag = fields.anyTag();
      if (tag === tags.name) state.name = fields.string();
      else if (tag === tags.modifyRevision) state.revision = fields.integer();
      else fields.skip(tag);
    }
    states.push(state);
  }
  return states;
}
