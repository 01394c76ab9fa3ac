import { currentLagMsMax, type ProtoWriter, unknownLagMs } from '@env-cli/wire';

/** See `envcli.v1.Lag`. */
export interface Lag {
  /** Infinity if it is unknown. */
  readonly ageMs: number;
  /** Empty if the state is healthy. */
  readonly problem: string;
}

/** What a client makes of a lag. A watch learns of each change of it at once. */
export function standingOfLag(lag: Lag | null): 'current' | 'old' | 'problem' {
  if (lag !== null && lag.problem !== '') return 'problem';
  return lag === null || lag.ageMs < currentLagMsMax ? 'current' : 'old';
}

export function worstLag(a: Lag | null, b: Lag | null): Lag | null {
  if (a === null || b === null) return a ?? b;
  return { ageMs: Math.max(a.ageMs, b.ageMs), problem: a.problem || b.problem };
}

export function lagMessage({ ageMs, problem }: Lag): { age: { seconds: bigint; nanos: number }; problem: string } {
  const wholeMs = Math.min(Math.ceil(ageMs), unknownLagMs);
  return { age: { seconds: BigInt(Math.floor(wholeMs / 1_000)), nanos: (wholeMs % 1_000) * 1_000_000 }, problem };
}

export function writeLag(writer: ProtoWriter, field: number, lag: Lag | null): void {
  if (lag === null) return;
  const { age, problem } = lagMessage(lag);
  const start = writer.begin(field);
  const ageStart = writer.begin(1);
  writer.uint(1, Number(age.seconds));
  writer.uint(2, age.nanos);
  writer.end(ageStart);
  writer.string(2, problem);
  writer.end(start);
}
