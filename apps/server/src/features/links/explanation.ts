import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { getEnvironment, isInherited, isInScope, linkGrantsOf, linkLimits, parentsOf } from '@env-cli/environments';
import { type Revision, toRevision, type VariableContent } from '@env-cli/keyspace';
import { type ExplainedPartSchema, type ExplainRequest, ExplainResponseSchema } from '@env-cli/wire';

import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { type StoredVariable, timeMsOf, ValueHistory } from '../../calls/reads/value-history.ts';
import { environmentName, namespaceOf, variableName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { frozenFinding } from '../policies/link-findings.ts';

type Part = MessageInitShape<typeof ExplainedPartSchema>;

/** Creates the response to `Explain`. The revision 0 is the newest one. */
export function respondToExplain(snapshot: Snapshot, request: ExplainRequest, requestedRevision: number): Encoded {
  const [namespace, name] = [namespaceOf(request), environmentName(request.name, 'name')];
  const revision = toRevision(requestedRevision || snapshot.progress.revision);
  const found = getEnvironment(snapshot.tables, { namespace, name, revision });
  if (found.kind === 'refused') throw new Refused(found.refusal);
  if (found.kind === 'absent') throw new Refused({ code: 'not-found', field: 'name', environment: name });
  const variable = found.environment.variable(variableName(request.variable, 'variable'));
  if (variable === null) throw invalid('variable', `does not exist in ${name}`);
  return responseOf(ExplainResponseSchema, snapshot.header, {
    parts: new Explanation(snapshot, namespace, { environment: name, variable }, revision).partsOf(variable, name, 0),
    frozen: frozenFinding(snapshot.tables, namespace, name)?.problem ?? '',
  });
}

/** An environment in which a name is looked up. */
interface Ancestor {
  readonly parents: readonly string[];
  /** Whether the caller may know if it has a variable: by the right `read`, or by a link grant for the explained environment. */
  readonly shows: (variable: string) => boolean;
  readonly defines: (variable: string) => boolean;
}

/** Describes the stored parts, and not the present definitions, so that it is also true for a frozen environment. */
class Explanation {
  readonly #snapshot: Snapshot;
  readonly #namespace: string;
  readonly #explained: StoredVariable;
  readonly #revision: Revision;
  readonly #history: ValueHistory;
  readonly #searchLimit = new PageWork();
  readonly #ancestors = new Map<string, Ancestor | null>();

  constructor(snapshot: Snapshot, namespace: string, explained: StoredVariable, revision: Revision) {
    this.#snapshot = snapshot;
    this.#namespace = namespace;
    this.#explained = explained;
    this.#revision = revision;
    this.#history = new ValueHistory(snapshot, namespace, new PageWork());
  }

  /** `owner` is the environment in which the name of the part was looked up. */
  partsOf(part: VariableContent, owner: string, depth: number): Part[] {
    const { name, secret, details } = part;
    const [origin, template] = [details?.origin || owner, details?.template ?? null];
    const definers = this.#definersOf(name, owner, new Set());
    const overrides = definers.includes(origin) ? definers.slice(definers.indexOf(origin) + 1) : [];
    const lastWrite =
      this.#snapshot.rights.allows('read', { namespace: this.#namespace, name: origin }) && this.#lastWriteOf(part);
    return [
      { depth, variable: name, origin, template: template !== null, secret, overrides, ...lastWrite },
      ...(template?.parts.flatMap((each, at) => this.partsOf(each, template.references[at]!.environment || owner, depth + 1)) ??
        []),
    ];
  }

  #lastWriteOf(part: VariableContent): Pick<Part, 'revision' | 'principal' | 'time'> {
    const original = this.#history.originalOf(this.#explained, part);
    if (original === null) return {};
    // The revision of a template also rises with its parts.
    const { variable, change, isFirst } = original.variable.details?.template
      ? this.#history.startOf(original, this.#searchLimit)
      : { ...original, change: this.#history.changeOf(original), isFirst: true };
    return {
      revision: BigInt(variable.changedRevision),
      ...(isFirst && change !== null && { principal: change.head.modifiedBy, time: timestampFromMs(timeMsOf(change)) }),
    };
  }

  /** Those of an environment and its ancestors that define a variable, in the order of their precedence. */
  #definersOf(variable: string, name: string, seen: Set<string>): string[] {
    const ancestor = seen.has(name) ? null : this.#ancestor(name);
    seen.add(name);
    if (!ancestor?.shows(variable)) return [];
    const further = ancestor.parents.toReversed().flatMap((parent) => this.#definersOf(variable, parent, seen));
    return ancestor.defines(variable) ? [name, ...further] : further;
  }

  #ancestor(name: string): Ancestor | null {
    if (this.#ancestors.has(name) || this.#ancestors.size > linkLimits.sourcesMax) return this.#ancestors.get(name) ?? null;
    this.#ancestors.set(name, null);
    const row = this.#history.environmentAt(name, this.#revision);
    if (row === null) return null;
    const grants = linkGrantsOf(row.properties).filter(({ scope }) => isInScope(scope, this.#explained.environment));
    const showsAll = this.#snapshot.rights.allows('read', row) || grants.some(({ variables }) => variables.length === 0);
    const own = new Set<string>();
    for (const cursor = row.variables(); cursor.next();) if (!isInherited(cursor, name)) own.add(cursor.name);
    const ancestor: Ancestor = {
      parents: parentsOf(row.properties),
      shows: (variable) => showsAll || grants.some(({ variables }) => variables.includes(variable)),
      defines: (variable) => own.has(variable),
    };
    this.#ancestors.set(name, ancestor);
    return ancestor;
  }
}
