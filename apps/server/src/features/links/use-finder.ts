import type { MessageInitShape } from '@bufbuild/protobuf';
import { deliveryFactsOf, getEnvironment, linkLists, readDue, readFrozen } from '@env-cli/environments';
import { type EnvironmentReader, partsOf, type VariableCursor } from '@env-cli/keyspace';
import { type DeliveryFacts, deliveryVerdict, type MirrorRow, readMirrors, selects } from '@env-cli/mirroring';
import { equalBytes } from '@env-cli/support';
import { type UseSchema, UseState } from '@env-cli/wire';

import type { PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { keyedHash } from '../../calls/secrets/keyed-hash.ts';
import { plaintextOf } from '../../calls/secrets/secrets.ts';
import { canSee } from '../mirrors/mirror-rights.ts';

type Use = MessageInitShape<typeof UseSchema>;

interface Selection {
  readonly namespace: string;
  readonly source: string;
  /** Empty for all. */
  readonly variable: string;
  readonly copies: boolean;
}

const stepsPerMirror = 5;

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
  readonly #mirrors: readonly MirrorRow[];
  readonly #facts: DeliveryFacts;

  constructor(snapshot: Snapshot, selection: Selection, work: PageWork) {
    const [{ tables, rights, secrets }, { namespace, source, variable, copies }] = [snapshot, selection];
    this.#snapshot = snapshot;
    this.#selection = selection;
    this.#work = work;
    this.#source = this.#read(source);
    for (const cursor = this.#source?.variables(); cursor?.next();) {
      if (variable !== '' && cursor.name !== variable) continue;
      this.#origins.set(cursor.name, cursor.origin || source);
      const value = copies ? plaintextOf(secrets, { namespace, environment: source }, cursor) : null;
      // Empty secrets are placeholders, not copies of each other.
      if (value !== null && value.length > 0) this.#hash = keyedHash(secrets.hashKeyIn(tables), value);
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

  /** A dependent that also has a copy has two uses. */
  of(name: string, isDependent: boolean): Use[] {
    const environment = this.#read(name);
    if (environment === null) return [];
    const uses: Use[] = [];
    const linked = isDependent ? this.#linkedIn(environment) : [];
    if (linked.length > 0 || (isDependent && this.#selection.variable === ''))
      uses.push(this.#useOf(environment, linked, this.#stateOf(name)));
    const copies = this.#copiesIn(environment);
    if (copies.length > 0) uses.push(this.#useOf(environment, copies, UseState.COPY));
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
        return verdict === 'unselected' ? [] : { mirror: mirror.definition.name, delivered: verdict === 'delivered' };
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
