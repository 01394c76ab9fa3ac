import type { AuditRecord } from './record.ts';

/** The member whose records are exported. */
export interface OtlpSource {
  readonly clusterId: string;
  readonly memberId: number;
  readonly version: string;
}

/** An attribute in the JSON form of OTLP, in which 64-bit integers are strings. */
interface Attribute {
  readonly key: string;
  readonly value: object;
}

/** The package of the API, which audit records leave out. */
const apiPackage = 'envcli.v1.';
/** `SeverityNumber` of OTLP. JSON needs the numbers of enums. */
const info = { severityNumber: 9, severityText: 'INFO' };
const warn = { severityNumber: 13, severityText: 'WARN' };
const nanosecondsInMs = '000000';
/** The address of a caller whose call another member forwarded. */
const forwardedBy = /^member (\d+)$/;

/** The `Resource` of OTLP: the member. */
export function otlpResourceOf(source: OtlpSource): object {
  const { clusterId, memberId, version } = source;
  return {
    attributes: [
      ...text('service.name', 'env-cli'),
      ...text('service.instance.id', instanceOf(source)),
      ...text('service.version', version),
      ...text('env_cli.cluster.id', clusterId),
      ...number('env_cli.member.id', memberId),
    ],
  };
}

/**
 * Converts a record into a `LogRecord` of OTLP. The names of attributes are those of the semantic conventions of OpenTelemetry, or
 * begin with `env_cli.`. Empty fields are omitted.
 */
export function otlpRecordOf(record: AuditRecord, source: OtlpSource): object {
  const { timeMs, untilMs, verb, outcome, method, address, environments, revision, firstRevision, count } = record;
  const time = `${timeMs}${nanosecondsInMs}`;
  const [, member] = forwardedBy.exec(address) ?? [];
  return {
    timeUnixNano: time,
    observedTimeUnixNano: time,
    ...(outcome === 'allowed' ? info : warn),
    eventName: `env_cli.audit.${verb}`,
    body: { stringValue: `${verb} ${outcome}` },
    attributes: [
      // Receivers can remove a record that they receive again after an interrupted request.
      ...text('log.record.uid', `${instanceOf(source)}-${record.sequence}`),
      ...text('user.name', record.principal),
      ...(member === undefined ? text('client.address', address) : number('env_cli.forwarded_by', Number(member))),
      ...(method === '' ? [] : [...text('rpc.system.name', 'grpc'), ...text('rpc.method', `${apiPackage}${method}`)]),
      ...text('error.type', record.reason),
      ...text('env_cli.proof', record.proof),
      ...text('env_cli.verb', verb),
      ...text('env_cli.outcome', outcome),
      ...text('env_cli.namespace', record.namespace),
      ...texts('env_cli.environments', environments),
      ...texts('env_cli.variables', record.variables ?? []),
      ...text('env_cli.object', record.object),
      ...(revision === 0 ? [] : number('env_cli.revision', revision)),
      ...(firstRevision === revision ? [] : number('env_cli.first_revision', firstRevision)),
      ...text('env_cli.grant', record.grant),
      ...number('env_cli.sequence', record.sequence),
      ...(count === 1 ? [] : [...number('env_cli.count', count), ...text('env_cli.until', isoTime(untilMs))]),
    ],
  };
}

/** Unique for each member of all clusters, as the semantic conventions require. */
function instanceOf({ clusterId, memberId }: OtlpSource): string {
  return `${clusterId}-${memberId}`;
}

function text(key: string, value: string): Attribute[] {
  return value === '' ? [] : [{ key, value: { stringValue: wellFormed(value) } }];
}

function texts(key: string, values: readonly string[]): Attribute[] {
  const all = values.map((value) => ({ stringValue: wellFormed(value) }));
  return all.length === 0 ? [] : [{ key, value: { arrayValue: { values: all } } }];
}

function number(key: string, value: number): Attribute[] {
  return [{ key, value: { intValue: String(value) } }];
}

/** Clients choose some names. A receiver can refuse a request that contains half of a surrogate pair. */
function wellFormed(value: string): string {
  return value.replaceAll(/\p{Surrogate}/gu, '\uFFFD');
}

function isoTime(timeMs: number): string {
  // A conversion, which does not read the clock.
  // oxlint-disable-next-line no-restricted-globals
  return new Date(timeMs).toISOString();
}
