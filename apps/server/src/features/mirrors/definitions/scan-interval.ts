import { type Duration, durationMs } from '@bufbuild/protobuf/wkt';
import { type MirrorDefinition, renewingIntervalMsOf, validityMsOf } from '@env-cli/mirroring';
import type { TargetDefinition } from '@env-cli/provider-common';
import { durationText } from '@env-cli/support';

import { invalid } from '../../../calls/errors/refusal.ts';

const field = 'mirror.scan_interval';

/** The range of the option `mirrors.scan_interval`. */
const scanIntervalMsMin = 1_000;
const scanIntervalMsMax = 7 * 86_400_000;

/** Converts the interval of a request. Without one, a mirror keeps its own. */
export function scanIntervalOf(
  requested: Duration | undefined,
  target: TargetDefinition,
  current: MirrorDefinition | null,
): Pick<MirrorDefinition, 'scanIntervalMs'> {
  const scanIntervalMs = requested === undefined ? (current?.scanIntervalMs ?? 0) : durationMs(requested);
  if (scanIntervalMs === 0) return {};
  if (scanIntervalMs < scanIntervalMsMin || scanIntervalMs > scanIntervalMsMax) {
    const range = `${durationText(scanIntervalMsMin)} to ${durationText(scanIntervalMsMax)}`;
    throw invalid(field, `must be from ${range}`);
  }
  const validityMs = validityMsOf(target);
  const renewingMsMax = renewingIntervalMsOf(validityMs);
  if (scanIntervalMs > renewingMsMax)
    throw invalid(
      field,
      `must be at most ${durationText(renewingMsMax)}, because scans renew versions that are valid for ${durationText(validityMs)}`,
    );
  return { scanIntervalMs };
}
