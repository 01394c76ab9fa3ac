import { create } from '@bufbuild/protobuf';
import { timestampDate } from '@bufbuild/protobuf/wkt';
import { ExplainRequestSchema, Environments as Service } from '@env-cli/wire';

import { type Calls, wireReadOptions } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing } from '../calls/listing.ts';
import type { CallOptions, ReadOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';
import type { WriteAnswer, WriteOneOptions } from '../environments/environment-calls.ts';
import type { LinkGrant } from '../environments/environment-links.ts';
import type { Variable } from '../environments/environment.ts';
import type { Environments } from '../environments/environments.ts';
import type { VariableUpdate } from '../environments/operation.ts';
import { untilResolved, type Use, type UsesOptions, type UsesPage, usesPages } from '../environments/uses.ts';
import type { Writes } from '../environments/writes.ts';
import { EnvCliError } from '../errors/error.ts';

/** A variable, or a part of a template. */
export interface ExplainedPart {
  /** 0 for the requested variable, 1 for its references, and so on. */
  readonly depth: number;
  readonly variable: string;
  /** The environment that defines it. */
  readonly origin: string;
  readonly template: boolean;
  /** By its own mark, or through a part. */
  readonly secret: boolean;
  /** Its last change in the origin; 0 if the caller cannot read the origin. */
  readonly revision: number;
  /** Empty if the revision is 0 or compacted. `time` is then null. */
  readonly principal: string;
  readonly time: Date | null;
  /** The ancestors whose variable it hides, nearest first. */
  readonly overrides: readonly string[];
}

export interface ExplainAnswer {
  readonly header: Header;
  /** The variable, then its parts, depth first. */
  readonly parts: readonly ExplainedPart[];
  /** Why the environment is frozen. Otherwise empty. */
  readonly frozen: string;
}

/** Changes and inspects the links between environments. */
export class Links {
  readonly #calls: Calls;
  readonly #writes: Writes;
  readonly #environments: Environments;

  /** @internal */
  constructor(calls: Calls, writes: Writes, environments: Environments) {
    this.#calls = calls;
    this.#writes = writes;
    this.#environments = environments;
  }

  /** Replaces the parents. A later one wins. Rejects with LINK_NOT_GRANTED unless each has a link grant for the environment. */
  setParents(name: string, parents: readonly string[], options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'set-parents', environment: name, parents }, options);
  }

  /** Gives a link grant, or replaces the one with the same scope. Needs the rights `grant` and `reveal`. */
  grant(source: string, grant: LinkGrant, options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'link-grants', environment: source, give: [grant] }, options);
  }

  /** Removes a link grant. The dependents that need it are frozen. */
  revoke(source: string, scope: string, options: WriteOneOptions = {}): Promise<WriteAnswer> {
    return this.#writes.one({ kind: 'link-grants', environment: source, revoke: [scope] }, options);
  }

  /**
   * Turns inherited variables and templates into own values, and removes the parents. Link grants stay. Needs the right `reveal`.
   * Rejects with CONDITION_FAILED if the environment changes meanwhile.
   */
  async detach(name: string, options: WriteOneOptions = {}): Promise<WriteAnswer> {
    const { ifRevision } = options;
    const read = {
      ...(ifRevision !== undefined && { home: false as const }),
      ...options,
      view: 'full',
      consistency: 'strong',
    } as const;
    const { variables, modifyRevision, home } = (await this.#environments.get(name, read)).environment;
    const derived = variables.filter(({ origin, template }) => origin !== undefined || template !== undefined);
    const revisions = new Set([ifRevision ?? modifyRevision, modifyRevision]);
    return await this.#writes.write(
      {
        operations: [
          { kind: 'set', environment: name, variables: Object.fromEntries(derived.map((each) => [each.name, ownValueOf(each)])) },
          { kind: 'set-parents', environment: name, parents: [] },
        ],
        conditions: [...revisions].map((revision) => ({ kind: 'at-revision', environment: name, revision })),
      },
      { ...options, home: home ?? false },
    );
  }

  /** Returns the origin of a variable and of each of its parts, without values. */
  async explain(name: string, variable: string, options: Omit<ReadOptions, 'view'> = {}): Promise<ExplainAnswer> {
    const bounds = this.#calls.bounds(options);
    const namespace = this.#calls.namespace(options);
    return await this.#calls.read(options, async (read) => {
      const request = create(ExplainRequestSchema, { namespace, name, variable, options: wireReadOptions(read.options) });
      const how = { repeatable: 'repeatable', began: read.began } as const;
      const response = await this.#calls.unary(Service.method.explain, request, bounds, how);
      const parts = response.parts.map(({ $typeName: _type, $unknown: _unknown, revision, time, ...part }) => ({
        ...part,
        revision: numberOf(revision),
        time: time === undefined ? null : timestampDate(time),
      }));
      return { header: headerOf(response.header, read.options.home), parts, frozen: response.frozen };
    });
  }

  /** Lists the source, and then the environments that contain its variables, each with its mirrors. */
  uses(source: string, options: UsesOptions = {}): Listing<Use, UsesPage> {
    return new Listing(() => usesPages(this.#calls, source, options));
  }

  /** Waits until each dependent has the present content of the source, or is frozen. `timeoutMs` defaults to 60,000. */
  wait(source: string, options: CallOptions = {}): Promise<void> {
    return untilResolved(this.#calls, [source], options);
  }
}

function ownValueOf({ name, value, secret, type, comment, expireTime }: Variable): VariableUpdate {
  if (value === null) throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: `the response lacks the value of ${name}` });
  return { value, comment, ...(secret && { secret }), ...(type && { type }), ...(expireTime && { expireTime }) };
}
