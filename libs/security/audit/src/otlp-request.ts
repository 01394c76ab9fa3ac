import { encodeUtf8 } from '@env-cli/support';

import { otlpRecordOf, otlpResourceOf, type OtlpSource } from './otlp-record.ts';
import type { AuditRecord } from './record.ts';

export interface OtlpRequestLimits {
  readonly recordsMax: number;
  /** Maximum size of all records in JSON. */
  readonly bytesMax: number;
}

/** Collects records for one `ExportLogsServiceRequest` of OTLP. */
export class OtlpRequest {
  readonly #source: OtlpSource;
  readonly #limits: OtlpRequestLimits;
  readonly #records: string[] = [];
  #bytes = 0;

  constructor(source: OtlpSource, limits: OtlpRequestLimits) {
    this.#source = source;
    this.#limits = limits;
  }

  get recordCount(): number {
    return this.#records.length;
  }

  /** Returns false if the request is full. It always accepts the first record, so that a long record cannot stop the export. */
  add(record: AuditRecord): boolean {
    const { recordsMax, bytesMax } = this.#limits;
    if (this.#records.length >= recordsMax) return false;
    const encoded = JSON.stringify(otlpRecordOf(record, this.#source));
    const { length: bytes } = encodeUtf8(encoded);
    if (this.#records.length > 0 && this.#bytes + bytes > bytesMax) return false;
    this.#records.push(encoded);
    this.#bytes += bytes;
    return true;
  }

  /** The request in the JSON form of OTLP. */
  encode(): string {
    const resource = JSON.stringify(otlpResourceOf(this.#source));
    const scope = '{"name":"env_cli.audit"}';
    return `{"resourceLogs":[{"resource":${resource},"scopeLogs":[{"scope":${scope},"logRecords":[${this.#records.join(',')}]}]}]}`;
  }
}
