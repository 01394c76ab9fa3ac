import { binaryString, bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';
import { ByteReader } from '@env-cli/support';

import { linkLimits } from '../links/link-limits.ts';
import { type Policy, readPolicy } from './policy.ts';

export interface PolicyHead {
  readonly namespace: string;
  readonly name: string;
  readonly scope: string;
}

/** The table `policies` has two rows for each policy: its scope, and the policy itself. All scopes can therefore be read at once. */
export const policyKeys = {
  scope: (namespace: string, name: string): string => `h\0${namespace}\0${name}`,
  policy: (namespace: string, name: string): string => `p\0${namespace}\0${name}`,
} as const;

/** The policies of one state. It decodes a policy at its first use, from tables that must have the same policies. */
export class PolicySet {
  /** Sorted by namespace and name. */
  readonly heads: readonly PolicyHead[];
  readonly #byScope = new Map<string, PolicyHead[]>();
  readonly #decoded = new Map<PolicyHead, Policy>();

  constructor(tables: ReadTables) {
    this.heads = tables
      .range('policies', { to: bytesOfBinaryString('i'), limit: linkLimits.policiesMax })
      .map(({ key, value }) => {
        const [, namespace = '', name = ''] = binaryString(key).split('\0');
        return { namespace, name, scope: new ByteReader(value).text() };
      });
    for (const head of this.heads) {
      const key = `${head.namespace} ${head.scope}`;
      const others = this.#byScope.get(key);
      if (others === undefined) this.#byScope.set(key, [head]);
      else others.push(head);
    }
  }

  get isEmpty(): boolean {
    return this.heads.length === 0;
  }

  find(namespace: string, name: string): PolicyHead | null {
    return this.heads.find((head) => head.namespace === namespace && head.name === name) ?? null;
  }

  /** The policies that apply to an environment, from the widest scope to the narrowest. */
  covering(namespace: string, name: string): PolicyHead[] {
    const heads: PolicyHead[] = [];
    for (let end = 0; !this.isEmpty; end = name.indexOf('/', end) + 1 || name.length) {
      heads.push(...(this.#byScope.get(`${namespace} ${name.slice(0, end)}`) ?? []));
      if (end === name.length) break;
    }
    return heads;
  }

  policy(tables: ReadTables, head: PolicyHead): Policy {
    const policy =
      this.#decoded.get(head) ??
      readPolicy(new ByteReader(tables.get('policies', bytesOfBinaryString(policyKeys.policy(head.namespace, head.name)))!));
    this.#decoded.set(head, policy);
    return policy;
  }
}
