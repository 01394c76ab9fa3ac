import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { loadsCode } from '@env-cli/editing';
import { hasOwnMark, isInherited, refusalOfRedacted, templateText } from '@env-cli/environments';
import { type EnvironmentReader, toRevision, type VariableContent, variableTypes } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';
import type { VariableType, VariableUpdate, WriteRequest } from '@env-cli/wire';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { natural } from '../../../calls/requests/integers.ts';
import { namespaceOf, writtenName } from '../../../calls/requests/requested-names.ts';
import { updatesOf } from '../../../calls/requests/variable-inputs.ts';
import { forOne } from '../../../calls/rights/demand.ts';
import { demandOfCodeVariable, demandsOfWrite } from '../../../calls/rights/environment-demands.ts';
import { storedTextOf } from '../../../calls/secrets/secrets.ts';
import { fillFromHistory } from '../../../calls/writes/earlier-updates.ts';
import { EnvironmentStates, stateBytesMax } from './environment-states.ts';

/** The values that one request can take from the history, in bytes. No write can be larger. */
const valueBytesMax = 4 * 1024 * 1024;
/** The earlier states that one request can rebuild. Each takes up to a millisecond. */
const statesMax = 2_000;

const tooLarge = (limit: 'operationsMax' | 'writeBytesMax', max: number): Refused =>
  new Refused({ code: 'too-large', field: 'operations', limit, max, actual: null });

/** Changes the request: each update with `from_revision` becomes an ordinary one. Rejects if the caller lacks a right for the result. */
export function fillEarlierUpdates(request: WriteRequest, reads: Reads, context: CallContext): Promise<void> {
  return reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, (snapshot) => {
    const { rights } = snapshot;
    // A caller without rights must learn nothing about earlier states.
    rights.require((mirrors) => demandsOfWrite(request, mirrors));
    const history = new EarlierVariables(snapshot, namespaceOf(request));
    // The read can run again, so the request changes only after the last refusal.
    const fills = request.operations.flatMap((operation, index) =>
      updatesOf(operation).flatMap((update, at) => {
        if (update.fromRevision === undefined) return [];
        const environment = writtenName(operation.environment, `operations[${index}].environment`);
        return { update, fields: history.fieldsOf(environment, update, `operations[${index}].variables[${at}]`) };
      }),
    );
    for (const { update, fields } of fills) fillFromHistory(update, fields);
  });
}

class EarlierVariables {
  readonly #snapshot: Snapshot;
  readonly #namespace: string;
  readonly #states: EnvironmentStates;
  #bytes = 0;

  constructor(snapshot: Snapshot, namespace: string) {
    this.#snapshot = snapshot;
    this.#namespace = namespace;
    this.#states = new EnvironmentStates(snapshot.tables, namespace, () => tooLarge('writeBytesMax', stateBytesMax));
  }

  fieldsOf(environment: string, update: VariableUpdate, field: string): Partial<VariableUpdate> {
    const { name, value, keepValue, secret, type, comment, sealed, template, expireTime } = update;
    if (value !== '' || keepValue || [secret, type, comment, sealed, template, expireTime].some((each) => each !== undefined))
      throw invalid(field, 'can contain only name beside from_revision');
    const [snapshot, namespace] = [this.#snapshot, this.#namespace];
    const place = { namespace, name: environment };
    snapshot.rights.require(() => [forOne('read', namespace, environment)]);
    const revision = natural(update.fromRevision!, `${field}.from_revision`);
    const cursor = this.#stateOf(environment, revision)?.cursorAt(name);
    if (!cursor || isInherited(cursor, environment))
      throw invalid(`${field}.from_revision`, 'must be a revision at which the environment has defined the variable itself');
    const redaction = snapshot.redactionsOf(place, revision)?.(cursor, { isDefinition: true });
    if (redaction) throw new Refused(refusalOfRedacted(place, name, redaction));
    // As for a restore: a gap in the history can hide a later mark, and every viewer could then read the value.
    if (cursor.isTemplate || (!cursor.secret && snapshot.laterSecrets.at(place, toRevision(revision), 'possible')(cursor)))
      snapshot.rights.require(() => [forOne('reveal', namespace, environment)]);
    const variable = cursor.variable();
    const text = storedTextOf(snapshot.secrets, { namespace, environment }, variable);
    if ((this.#bytes += text.length) > valueBytesMax) throw tooLarge('writeBytesMax', valueBytesMax);
    if (loadsCode(name, decodeUtf8(text))) snapshot.rights.require(() => [demandOfCodeVariable(namespace, environment, name)]);
    // The fields must not depend on the present state, because a retry would then count as another write.
    return {
      ...contentOf(variable, text),
      // A secret stays one. A guess is no part of the fingerprint, so it can depend on the state.
      ...(cursor.secret
        ? { secret: hasOwnMark(cursor) }
        : { noGuess: !snapshot.laterSecrets.wasRemovedSecret(place, name, revision) }),
      comment: decodeUtf8(variable.comment),
      expireTime: timestampFromMs(variable.details?.expireMs ?? 0),
    };
  }

  #stateOf(name: string, revision: number): EnvironmentReader | null {
    const state = this.#states.at(name, revision);
    if (this.#states.count > statesMax) throw tooLarge('operationsMax', statesMax);
    return state;
  }
}

function contentOf({ type, details }: VariableContent, text: Uint8Array): Partial<VariableUpdate> {
  const template = details?.template;
  if (template) return { template: templateText({ literal: text, references: template.references }) };
  return { value: decodeUtf8(text), type: (type === null ? 0 : variableTypes.indexOf(type) + 1) as VariableType };
}
