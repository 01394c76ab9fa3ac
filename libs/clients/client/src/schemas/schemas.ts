import { create } from '@bufbuild/protobuf';
import {
  Policies,
  PoliciesCheckRequestSchema,
  PoliciesDeleteRequestSchema,
  PoliciesListRequestSchema,
  PoliciesPutRequestSchema,
} from '@env-cli/wire';

import { type Calls, wireReadOptions } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing, type Page } from '../calls/listing.ts';
import type { CallOptions, NewestReadOptions } from '../calls/options.ts';
import { type Doubt, doubtOf, type Finding, findingOf, policyOf, type Schema, schemaOf } from './schema.ts';

export interface SchemaAnswer {
  readonly header: Header;
  /** False if the schema already had this content, or if there was none to delete. */
  readonly changed: boolean;
}

export interface SchemaListOptions extends NewestReadOptions {
  /** Only the schema with this name. */
  readonly name?: string;
  /** Only the schemas that apply to this environment, which need not exist. */
  readonly environment?: string;
}

export interface CheckOptions extends NewestReadOptions {
  /** Like the scope of a schema. Defaults to that of `candidate`, or to the namespace. */
  readonly scope?: string;
  /** Checks only this schema, and does not store it. Needs the rights of `put`. */
  readonly candidate?: Schema;
}

export interface CheckPage extends Page<Finding> {
  readonly header: Header;
  readonly doubts: readonly Doubt[];
  /** The number of environments whose check ends on this page. */
  readonly checked: number;
  /** The placements with a home in another region. The check lacks their frozen environments, and those without a copy. */
  readonly remotePrefixes: readonly string[];
}

/** A repeated change could overwrite a later one of another client. */
const once = { repeatable: 'once', began: null } as const;

/** Manages schemas, and checks environments. */
export class Schemas {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Creates or replaces a schema, even if environments violate it. Needs the rights `grant` and `reveal` for its scope. */
  async put(schema: Schema, options: CallOptions = {}): Promise<SchemaAnswer> {
    const request = create(PoliciesPutRequestSchema, { namespace: this.#calls.namespace(options), policy: policyOf(schema) });
    const { header, changed } = await this.#calls.unary(Policies.method.put, request, this.#calls.bounds(options), once);
    return { header: headerOf(header), changed };
  }

  /** Needs the right `grant` for the scope of the schema. */
  async delete(name: string, options: CallOptions = {}): Promise<SchemaAnswer> {
    const request = create(PoliciesDeleteRequestSchema, { namespace: this.#calls.namespace(options), name });
    const { header, changed } = await this.#calls.unary(Policies.method.delete, request, this.#calls.bounds(options), once);
    return { header: headerOf(header), changed };
  }

  /** Lists schemas by name. */
  list(options: SchemaListOptions = {}): Listing<Schema> {
    const { name = '', environment = '' } = options;
    const selection = { namespace: this.#calls.namespace(options), name, environment };
    return new Listing(() =>
      this.#calls.pages(options, async (pageToken, read) => {
        const request = create(PoliciesListRequestSchema, { ...selection, pageToken, options: wireReadOptions(read.options) });
        const how = { repeatable: 'repeatable', began: read.began } as const;
        const response = await this.#calls.unary(Policies.method.list, request, this.#calls.bounds(options), how);
        return { items: response.policies.flatMap((policy) => schemaOf(policy) ?? []), nextPageToken: response.nextPageToken };
      }),
    );
  }

  /** Lists violations, frozen environments, and old and expiring values, by environment. */
  check(options: CheckOptions = {}): Listing<Finding, CheckPage> {
    const { candidate, scope = candidate?.scope ?? '' } = options;
    const selection = { namespace: this.#calls.namespace(options), scope, ...(candidate && { candidate: policyOf(candidate) }) };
    return new Listing(() =>
      this.#calls.pages(options, async (pageToken, read) => {
        const request = create(PoliciesCheckRequestSchema, { ...selection, pageToken, options: wireReadOptions(read.options) });
        const how = { repeatable: 'repeatable', began: read.began } as const;
        const response = await this.#calls.unary(Policies.method.check, request, this.#calls.bounds(options), how);
        const { header, findings, doubts, nextPageToken, checked, remotePrefixes } = response;
        return {
          header: headerOf(header, read.options.home),
          items: findings.map(findingOf),
          doubts: doubts.map(doubtOf),
          nextPageToken,
          checked,
          remotePrefixes,
        };
      }),
    );
  }
}
