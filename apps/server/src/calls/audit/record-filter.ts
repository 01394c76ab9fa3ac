import type { AuditRecord } from '@env-cli/audit';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import type { AccessAuditRequest } from '@env-cli/wire';

import { splitVia } from '../admission/via-region.ts';

/** Selects audit records. All conditions must hold. */
export class RecordFilter {
  /** Milliseconds since 1970. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** An empty part selects all. */
  readonly scope: { readonly namespace: string; readonly environment: string };
  readonly #request: AccessAuditRequest;
  /** Each line of a matching record contains these parts. They are cheaper to find than to parse. */
  readonly #parts: readonly string[];

  constructor(request: AccessAuditRequest) {
    const { since, until, principal, verb, namespace, environment } = request;
    this.scope = { namespace, environment };
    this.#request = request;
    this.sinceMs = since === undefined ? 0 : timestampMs(since);
    this.untilMs = until === undefined ? Infinity : timestampMs(until);
    this.#parts = Object.entries({ principal, verb, namespace })
      .filter(([, value]) => value !== '')
      // Without the last quote, because `alice` also selects `alice via us`.
      .map(([name, value]) => `"${name}":${JSON.stringify(value).slice(0, -1)}`)
      .concat(environment === '' ? [] : JSON.stringify(environment).slice(0, -1));
  }

  /** False if the line of an audit file cannot contain a matching record. */
  canMatch(line: string): boolean {
    return this.#parts.every((part) => line.includes(part));
  }

  matches(record: Pick<AuditRecord, 'timeMs' | 'untilMs' | 'principal' | 'verb' | 'namespace' | 'environments'>): boolean {
    const { principal, verb, namespace, environment } = this.#request;
    if (record.untilMs < this.sinceMs || record.timeMs >= this.untilMs) return false;
    if (principal !== '' && record.principal !== principal && splitVia(record.principal).principal !== principal) return false;
    if (verb !== '' && record.verb !== verb) return false;
    if (namespace !== '' && record.namespace !== namespace) return false;
    if (environment === '') return true;
    const isPrefix = environment.endsWith('/');
    return record.environments.some((name) => (isPrefix ? name.startsWith(environment) : name === environment));
  }
}
