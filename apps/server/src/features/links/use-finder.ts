import type { MessageInitShape } from '@bufbuild/protobuf';
import { auditedVariablesMax } from '@env-cli/audit';
import { deliveryFactsOf, getEnvironment, isInherited, linkLists, readDue, readFrozen } from '@env-cli/environments';
import { type EnvironmentReader, partsOf, type VariableCursor } from '@env-cli/keyspace';
import { type DeliveryFacts, deliveryVerdict, type MirrorRow, readMirrors, selects, selectsVariable } from '@env-cli/mirroring';
import { decodeUtf8, equalBytes } from '@env-cli/support';
import { type UseSchema, UseState } from '@env-cli/wire';

import type { PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { keyedHash } from '../../calls/secrets/keyed-hash.ts';
import { plaintextOf, storedTextOf } from '../../calls/secrets/secrets.ts';
import { canSee } from '../mirrors/rights/mirror-rights.ts';

type Use = MessageInitShape<typeof UseSchema>;

interface Selection {
  readonly namespace: string;
  readonly source: string;
  /** Empty for all. */
  readonly variable: string;
  readonly copies: boolean;
  readonly contained: boolean;
}

const stepsPerMirror = 5;
const stepsPerDecryption = 5;
/** A shorter value occurs in other values by chance. */
const containedBytesMin = 8;

/** Finds the variables of a source in single environments. Valid during one read. */
export class UseFinder {
  readonly #snapshot: Snapshot;
  readonly #selection: Selection;
  readonly #work: PageWork;
  readonly #source: EnvironmentReader | null;
  /** The origin of each selected variable. The source can have inherited it. */
  readonly #origins = new Map<string, string>();
  /** The dependents after this name are pending. Undefined if none is. */
  readonly #pendingAfter: string | undefined;
  /** The keyed hash that a copy has. */
  readonly #hash: Uint8Array | null = null;
  /** The value and its percent-encodings. */
  readonly #forms: readonly Buffer[] = [];
  readonly #mirrors: readonly MirrorRow[];
  readonly #facts: DeliveryFacts;

  constructor(snapshot: Snapshot, selection: Selection, work: PageWork) {
    const [{ tables, rights, secrets }, { namespace, source, variable, copies, contained }] = [snapshot, selection];
    this.#snapshot = snapshot;
    this.#selection = selection;
    this.#work = work;
    this.#source = this.#read(source);
    for (const cursor = this.#source?.variables(); cursor?.next();) {
      if (variable !== '' && cursor.name !== variable) continue;
      this.#origins.set(cursor.name, cursor.origin || source);
      const value = copies ? plaintextOf(secrets, { namespace, environment: source }, cursor) : null;
      // Empty secrets are placeholders, not copies of each other.
      if (value === null || value.length === 0) continue;
      this.#hash = keyedHash(secrets.hashKeyIn(tables), value);
      if (contained) this.#forms = formsOf(decodeUtf8(value));
    }
    [this.#pendingAfter] = [...new Set([source, ...this.#origins.values()])]
      .flatMap((origin) => readDue(tables, linkLists.dependents(namespace, origin)) ?? [])
      .map(({ after, againRevision }) => (againRevision === 0 ? after : ''))
      .toSorted();
    this.#mirrors = readMirrors(tables, namespace).filter((mirror) => canSee(rights, mirror));
    this.#facts = deliveryFactsOf(tables);
  }

  ofSource(): Use[] {
    const source = this.#source;
    return source === null ? [] : [this.#useOf(source, this.#linkedIn(source), UseState.SOURCE)];
  }

  /** An environment has one use for each state of its variables. */
  of(name: string, isDependent: boolean): Use[] {
    const environment = this.#read(name);
    if (environment === null) return [];
    const uses: Use[] = [];
    const linked = isDependent ? this.#linkedIn(environment) : [];
    if (linked.length > 0 || (isDependent && this.#selection.variable === ''))
      uses.push(this.#useOf(environment, linked, this.#stateOf(name)));
    const copies = this.#copiesIn(environment);
    if (copies.length > 0) uses.push(this.#useOf(environment, copies, UseState.COPY));
    const containing = this.#containingIn(environment, copies);
    if (containing.length > 0) uses.push(this.#useOf(environment, containing, UseState.CONTAINS));
    return uses;
  }

  #linkedIn(environment: EnvironmentReader): string[] {
    return this.#namesIn(environment, (cursor) =>
      cursor.isTemplate
        ? partsOf(cursor.variable()).some(({ name, details }) => this.#isSelected(details!.origin, name))
        : this.#isSelected(cursor.origin || environment.name, cursor.name),
    );
  }

  #copiesIn(environment: EnvironmentReader): string[] {
    const hash = this.#hash;
    if (hash === null || !this.#snapshot.rights.allows('reveal', environment)) return [];
    return this.#namesIn(
      environment,
      (cursor) =>
        cursor.secret &&
        cursor.origin === '' &&
        equalBytes(cursor.hash!, hash) &&
        !this.#isSelected(environment.name, cursor.name),
    );
  }

  #containingIn(environment: EnvironmentReader, copies: readonly string[]): string[] {
    const [{ rights, secrets, reveals }, { namespace, name }] = [this.#snapshot, environment];
    if (this.#forms.length === 0 || !rights.allows('reveal', environment)) return [];
    const [equal, found]: [Set<string>, string[]] = [new Set(copies), []];
    const isShort = this.#forms[0]!.length < containedBytesMin;
    const names = this.#namesIn(environment, (cursor) => {
      if (isInherited(cursor, name) || equal.has(cursor.name) || this.#isSelected(name, cursor.name)) return false;
      this.#work.steps += stepsPerDecryption;
      // The parts of a template are found where they are defined.
      const text = Buffer.from(storedTextOf(secrets, { namespace, environment: name }, cursor.variable()));
      const isFound = this.#forms.some((form) => (isShort ? text.equals(form) : text.includes(form)));
      if (isFound && cursor.secret) found.push(cursor.name);
      return isFound;
    });
    // With guesses in its own environment, a caller could otherwise read a secret byte by byte, without a record.
    if (found.length > 0)
      reveals.add(namespace, name, environment.modifyRevision, found.length > auditedVariablesMax ? undefined : found);
    return names;
  }

  /** A frozen dependent can have a variable that the source no longer has. */
  #isSelected(origin: string, name: string): boolean {
    const { source, variable } = this.#selection;
    return origin === source ? variable === '' || name === variable : this.#origins.get(name) === origin;
  }

  #stateOf(name: string): UseState {
    if (readFrozen(this.#snapshot.tables, this.#selection.namespace, name) !== null) return UseState.FROZEN;
    return this.#pendingAfter !== undefined && name > this.#pendingAfter ? UseState.PENDING : UseState.CURRENT;
  }

  #useOf(environment: EnvironmentReader, variables: string[], state: UseState): Use {
    const [{ rights }, { name }] = [this.#snapshot, environment];
    if (!rights.allows('read', environment)) return { environment: name, state };
    const labels = environment.labels();
    const mirrors = this.#mirrors
      .filter((mirror) => selects(mirror, name, labels))
      .flatMap((mirror) => {
        const verdict = deliveryVerdict(this.#facts, mirror, name, Infinity);
        // Until its delivery, a target can still have a variable that has left the mirror.
        const lacksAll = verdict === 'delivered' && omitsAll(mirror, environment, variables);
        return verdict === 'unselected' || lacksAll ? [] : { mirror: mirror.definition.name, delivered: verdict === 'delivered' };
      });
    this.#work.steps += stepsPerMirror * mirrors.length;
    return { environment: name, variables, state, mirrors };
  }

  #namesIn(environment: EnvironmentReader, accepts: (cursor: VariableCursor) => boolean): string[] {
    this.#work.addRow(environment);
    const names: string[] = [];
    for (const cursor = environment.variables(); cursor.next();) if (accepts(cursor)) names.push(cursor.name);
    return names;
  }

  #read(name: string): EnvironmentReader | null {
    const found = getEnvironment(this.#snapshot.tables, { namespace: this.#selection.namespace, name, revision: null });
    return found.kind === 'found' ? found.environment : null;
  }
}

/** Libraries differ in the characters that they encode. */
function formsOf(value: string): Buffer[] {
  const loose = encodeURIComponent(value);
  const strict = loose.replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
  return [...new Set([value, loose, strict])].map((form) => Buffer.from(form));
}

/** Whether a mirror delivers none of these variables. False if there are none. */
function omitsAll({ definition }: MirrorRow, environment: EnvironmentReader, variables: readonly string[]): boolean {
  if (definition.variables === undefined || variables.length === 0) return false;
  const names = new Set(variables);
  for (const cursor = environment.variables(); cursor.next();)
    if (names.has(cursor.name) && selectsVariable(definition, cursor)) return false;
  return true;
}
