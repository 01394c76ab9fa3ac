import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData } from '../../output/io.ts';
import { collectFacts } from './collect.ts';
import { formatReport } from './report-text.ts';
import { type DoctorFlags, reportOf } from './report.ts';

/** `env-cli doctor`. Returns the exit code. */
export async function doctor(invocation: Invocation, flags: DoctorFlags): Promise<number> {
  const report = reportOf(await collectFacts(invocation), flags);
  if (!(await printAsData(invocation, report))) await printData(invocation.io, formatReport(report, invocation));
  return report.exitCode;
}
