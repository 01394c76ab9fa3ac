import { create, type DescMessage, fromBinary, type JsonValue, toBinary } from '@bufbuild/protobuf';
import { Consistency, Environments, GetRequestSchema, GetResponseSchema, WriteRequestSchema } from '@env-cli/wire';

import type { ApiCall, Backend } from '../backend.ts';
import { Failure, followingOffers, invalidField } from '../failure.ts';

type JsonUpdate = Readonly<Record<string, JsonValue>> & { readonly name?: string | null };
type JsonAction = { readonly variables?: readonly JsonUpdate[] | null } | null;

/** A `WriteRequest` that the decoder has accepted. Only its JSON shows the difference between an absent value and an empty one. */
interface JsonWrite {
  readonly namespace?: string | null;
  readonly home?: string | null;
  readonly operations?:
    readonly { readonly environment?: string | null; readonly set?: JsonAction; readonly replace?: JsonAction }[] | null;
}

export interface AbsentValues {
  readonly namespace: string;
  readonly home: string | undefined;
  /** The paths of the updates in the write, by environment and variable. */
  readonly paths: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

/** The updates without a value in a valid request that is a write, or contains one. Null if there are none. */
export function absentValuesIn(type: DescMessage, json: object): AbsentValues | null {
  const isWrapper = type.field['write']?.message === WriteRequestSchema;
  if (!isWrapper && type !== WriteRequestSchema) return null;
  const write: JsonWrite = isWrapper ? ((json as { write?: JsonWrite | null }).write ?? {}) : json;
  const paths = new Map<string, Map<string, string>>();
  for (const [at, { environment, set, replace }] of (write.operations ?? []).entries())
    for (const [index, update] of ((set ?? replace)?.variables ?? []).entries()) {
      if (!environment || !update.name || hasValue(update)) continue;
      if (!paths.has(environment)) paths.set(environment, new Map());
      paths.get(environment)!.set(update.name, `operations[${at}].variables[${index}]`);
    }
  return paths.size === 0 ? null : { namespace: write.namespace ?? '', home: write.home ?? undefined, paths };
}

function hasValue({ value, sealed, template, keepValue, keep_value: keeps, ...others }: JsonUpdate): boolean {
  if ((others['fromRevision'] ?? others['from_revision'] ?? null) !== null) return true;
  return typeof (value ?? sealed ?? template) === 'string' || (keepValue ?? keeps) === true;
}

/** Refuses to empty a secret. The read has the rights of the caller, and is not atomic with the write: it only catches a mistake. */
export async function requireValuesOfSecrets(backend: Backend, call: ApiCall, absent: AbsentValues): Promise<void> {
  for (const [name, paths] of absent.paths) {
    const response = await followingOffers((home) => {
      const options = { consistency: Consistency.STRONG, home };
      const request = create(GetRequestSchema, { namespace: absent.namespace, name, options });
      return backend.unary({ ...call, method: Environments.method.get }, toBinary(GetRequestSchema, request));
    }, absent.home).catch((error: unknown) => {
      const reason = error instanceof Failure ? error.info?.reason : undefined;
      if (reason === 'ENVIRONMENT_NOT_FOUND') return 'new' as const;
      // The write gets the same refusal, with the names of its own fields and rights.
      if (reason === 'INVALID_FIELD' || reason === 'ACCESS_DENIED') return 'refused' as const;
      throw error;
    });
    if (response === 'refused') return;
    if (response === 'new') continue;
    const lost = fromBinary(GetResponseSchema, response).environment?.variables.find(
      (each) => each.secret && paths.has(each.name),
    );
    if (lost === undefined) continue;
    const field = `${paths.get(lost.name)}.value`;
    const advice = 'To keep its value, send "keepValue": true. To empty it, send "value": ""';
    throw invalidField(field, `is absent, which would empty the secret ${lost.name}. ${advice}`);
  }
}
