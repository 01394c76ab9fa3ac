import { create } from '@bufbuild/protobuf';
import { Protections as Service } from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing } from '../calls/listing.ts';
import type { CallOptions } from '../calls/options.ts';

/** Lets the environments of a scope change only by an approved request. Other writes reject with PROTECTED. */
export interface Protection {
  /** `payments/prod` for one environment, `payments/` for all below it, empty for the namespace. */
  readonly scope: string;
  /** From 1 to 5. Defaults to 1. */
  readonly approvals?: number;
  /** Principals, and groups as `group:ISSUER/NAME`. */
  readonly approvers?: readonly string[];
  /** Further principals and groups that submit requests. A request of any other author needs one more approval. */
  readonly authors?: readonly string[];
  /** The principals that write without a request. */
  readonly exempt?: readonly string[];
  /** Any writer can approve, also the author. It allows no list but `exempt`, from feature level 6 on. Defaults to false. */
  readonly selfApproval?: boolean;
}

export interface ProtectAnswer {
  readonly header: Header;
  /** False if the protections already had this content. */
  readonly changed: boolean;
  /** An existing protection was changed, which has raised an alarm. */
  readonly replaced: boolean;
  /** The regions with a copy that have not confirmed the protections. */
  readonly regionsBehind: readonly string[];
}

export interface ProtectionListOptions extends CallOptions {
  /** Only the protections that apply to this environment, which need not exist. */
  readonly environment?: string;
}

const { method } = Service;

/** A repeated change could overwrite a later one of another client. */
const once = { repeatable: 'once', began: null } as const;

/** Manages protections. The cluster needs feature level 5. */
export class Protections {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Creates or replaces the protections of their scopes, all or none. Needs the right `administer`. */
  async put(protections: readonly Protection[], options: CallOptions = {}): Promise<ProtectAnswer> {
    const request = create(method.put.input, {
      namespace: this.#calls.namespace(options),
      protections: protections.map(
        ({ approvers = [], authors = [], exempt = [], scope, approvals = 1, selfApproval = false }) => ({
          scope,
          // The member reads 0 as the default.
          approvals: approvals || -1,
          selfApproval,
          approvers: [...approvers],
          authors: [...authors],
          exempt: [...exempt],
        }),
      ),
    });
    const { header, changed, replaced, regionsBehind } = await this.#calls.unary(
      method.put,
      request,
      this.#calls.bounds(options),
      once,
    );
    return { header: headerOf(header), changed, replaced, regionsBehind };
  }

  /** Needs the right `administer`, and raises an alarm. `changed` is false if none of the scopes had a protection. */
  async delete(scopes: readonly string[], options: CallOptions = {}): Promise<Pick<ProtectAnswer, 'header' | 'changed'>> {
    const request = create(method.delete.input, { namespace: this.#calls.namespace(options), scopes: [...scopes] });
    const { header, changed } = await this.#calls.unary(method.delete, request, this.#calls.bounds(options), once);
    return { header: headerOf(header), changed };
  }

  /** Lists protections by scope. */
  list(options: ProtectionListOptions = {}): Listing<Required<Protection>> {
    const selection = { namespace: this.#calls.namespace(options), environment: options.environment ?? '' };
    return new Listing(() => async (pageToken) => {
      const request = create(method.list.input, { ...selection, pageToken });
      const how = { repeatable: 'repeatable', began: null } as const;
      const { protections, nextPageToken } = await this.#calls.unary(method.list, request, this.#calls.bounds(options), how);
      return { items: protections.map(({ $typeName: _type, $unknown: _unknown, ...protection }) => protection), nextPageToken };
    });
  }
}
