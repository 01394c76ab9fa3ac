import { create } from '@bufbuild/protobuf';
import { timestampDate } from '@bufbuild/protobuf/wkt';
import { InstancesRequestSchema, Environments as Service } from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import { type Calls, wireReadOptions } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import type { NewestReadOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';

/** A principal at a host that reads or watches an environment with its secrets. */
export interface Instance {
  /** `alice via us` if another region has forwarded its reads. */
  readonly principal: string;
  /** The IP address from which a member received its calls. Empty if another region has forwarded them. */
  readonly host: string;
  /** It has been sent the environment as of this revision. Compare it with `>=` to a revision of the environment. 0 if it is unknown. */
  readonly revision: number;
  /** Whether it has an open watch, or has made a conditional read within 10 s. */
  readonly subscribed: boolean;
  /** Present if it may have only selected variables of `revision`. */
  readonly partial?: true;
  /** Its last read. Null if no member remembers one. */
  readonly readTime: Date | null;
}

export interface InstancesAnswer {
  readonly header: Header;
  /** The revision that last changed the environment. 0 if it does not exist. */
  readonly revision: number;
  /** Subscribed ones first, then lower revisions. */
  readonly instances: readonly Instance[];
  /** Why instances can be missing, in English. Empty if the list is complete. */
  readonly incomplete: readonly string[];
  /** The region whose members were asked. Empty outside of a federation. */
  readonly region: string;
  /** Present if other regions can have the environment. Their instances are not in the list. */
  readonly otherRegions?: readonly string[];
}

/** Shows which programs have which revision of an environment. */
export class Instances {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Asks all members of the region. Needs the right `read`. Check `incomplete` before you rely on the absence of an instance. */
  async list(name: string, options: NewestReadOptions = {}): Promise<InstancesAnswer> {
    return await listInstances(this.#calls, name, options, this.#calls.bounds(options));
  }
}

/** @internal */
export async function listInstances(
  calls: Calls,
  name: string,
  options: NewestReadOptions,
  bounds: Bounds,
): Promise<InstancesAnswer> {
  const namespace = calls.namespace(options);
  return await calls.read(options, async (read) => {
    const request = create(InstancesRequestSchema, { namespace, name, options: wireReadOptions(read.options) });
    const how = { repeatable: 'repeatable', began: read.began } as const;
    const response = await calls.unary(Service.method.instances, request, bounds, how);
    return {
      header: headerOf(response.header, read.options.home),
      revision: numberOf(response.revision),
      instances: response.instances.map(({ principal, host, revision, subscribed, partial, readTime }) => ({
        principal,
        host,
        revision: numberOf(revision),
        subscribed,
        ...(partial && { partial }),
        readTime: readTime === undefined ? null : timestampDate(readTime),
      })),
      incomplete: response.incomplete,
      region: response.region,
      ...(response.otherRegions.length > 0 && { otherRegions: response.otherRegions }),
    };
  });
}
