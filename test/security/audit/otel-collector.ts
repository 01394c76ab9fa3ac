import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { buildGo } from '../../support/go-build.ts';

/** Builds an OpenTelemetry Collector once, and returns its path. */
export async function buildCollector(): Promise<string> {
  const built = await buildGo({
    source: join(import.meta.dirname, 'collector'),
    packages: { collector: '.' },
    unoptimized: true,
    onBuild: () => process.stderr.write('building an OpenTelemetry Collector (some minutes, once)\n'),
  });
  if ('missing' in built) throw new Error(built.missing);
  return built.collector;
}

type Value = Readonly<Record<string, unknown>>;

interface LogRecord {
  readonly timeUnixNano?: string;
  readonly severityText?: string;
  readonly attributes?: readonly { readonly key: string; readonly value: Value }[];
}

/** A log record that a Collector received. */
export interface CollectedRecord {
  readonly timeMs: number;
  readonly severity: string;
  readonly attributes: Readonly<Record<string, unknown>>;
}

/** A running Collector. */
export class OtelCollector {
  readonly #process: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#process = child;
  }

  /** Starts a Collector with a configuration in YAML and waits until it is ready. `folder` receives the configuration file. */
  static async start(program: string, folder: string, configuration: string, env = process.env): Promise<OtelCollector> {
    const path = join(folder, `collector-${process.hrtime.bigint()}.yaml`);
    writeFileSync(path, configuration);
    const child = spawn(program, [`--config=file:${path}`], { env, stdio: ['ignore', 'ignore', 'pipe'] });
    const lines: string[] = [];
    for await (const line of createInterface(child.stderr)) {
      lines.push(line);
      if (!line.includes('Everything is ready')) continue;
      child.stderr.resume();
      return new OtelCollector(child);
    }
    throw new Error(`the Collector did not start:\n${lines.join('\n')}`);
  }

  /** Starts a Collector that receives OTLP over HTTP, and over gRPC on the next port. It writes the records to a file. */
  static startReceiver(program: string, folder: string, port: number): Promise<OtelCollector> {
    const protocols = { http: { endpoint: `127.0.0.1:${port}` }, grpc: { endpoint: `127.0.0.1:${port + 1}` } };
    const configuration = {
      receivers: { otlp: { protocols } },
      exporters: { file: { path: join(folder, 'received.jsonl'), append: true, flush_interval: '50ms' } },
      service: { pipelines: { logs: { receivers: ['otlp'], exporters: ['file'] } } },
    };
    // JSON is valid YAML.
    return OtelCollector.start(program, folder, JSON.stringify(configuration));
  }

  async stop(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const exited = once(this.#process, 'exit');
    this.#process.kill('SIGTERM');
    await exited;
  }
}

/** The records that the Collector of {@link OtelCollector.startReceiver} has written. */
export function receivedRecords(folder: string): CollectedRecord[] {
  const path = join(folder, 'received.jsonl');
  if (!existsSync(path)) return [];
  // The last part is empty, or a line that is being written.
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return lines.flatMap((line) => {
    const { resourceLogs } = JSON.parse(line) as {
      resourceLogs: readonly { readonly scopeLogs: readonly { readonly logRecords: readonly LogRecord[] }[] }[];
    };
    return resourceLogs.flatMap(({ scopeLogs }) => scopeLogs.flatMap(({ logRecords }) => logRecords.map(collectedFrom)));
  });
}

function collectedFrom({ timeUnixNano = '0', severityText = '', attributes = [] }: LogRecord): CollectedRecord {
  return {
    timeMs: Number(BigInt(timeUnixNano) / 1_000_000n),
    severity: severityText,
    attributes: Object.fromEntries(attributes.map(({ key, value }) => [key, plain(value)])),
  };
}

function plain(value: Value): unknown {
  const [[kind, content] = ['stringValue', '']] = Object.entries(value);
  if (kind === 'arrayValue') return ((content as { values?: readonly Value[] }).values ?? []).map(plain);
  return kind === 'intValue' || kind === 'doubleValue' ? Number(content) : content;
}
