/** The summary of a run of etcd's load generator. */
export interface BenchmarkFigures {
  readonly callsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Parses the summary of `benchmark --precise` of etcd. */
export function benchmarkFigures(output: string): BenchmarkFigures {
  const errorsAt = output.indexOf('Error distribution');
  if (errorsAt >= 0) throw new Error(`calls to etcd failed. ${output.slice(errorsAt, errorsAt + 500)}`);
  const number = (pattern: RegExp): number => {
    const found = pattern.exec(output)?.[1];
    if (found === undefined)
      throw new Error(`the output of the etcd benchmark does not match ${pattern.source}:\n${output.slice(-2000)}`);
    return Number(found);
  };
  return {
    callsPerSecond: number(/Requests\/sec:\s+([\d.e+-]+)/),
    p50Ms: number(/\b50% in ([\d.e+-]+) secs/) * 1000,
    p99Ms: number(/\b99% in ([\d.e+-]+) secs/) * 1000,
  };
}

/** Returns the part of the output of `benchmark watch` or `benchmark watch-latency` that begins with this title. */
export function partOf(output: string, title: string): string {
  const at = output.indexOf(title);
  if (at < 0) throw new Error(`the etcd benchmark printed no "${title}":\n${output.slice(-2000)}`);
  return output.slice(at);
}
