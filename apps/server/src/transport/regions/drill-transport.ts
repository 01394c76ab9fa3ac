import { RegionError } from '@env-cli/federation';

import { drillProblem } from '../../base/drill.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { regionCertificateOf } from '../../base/tls/region-certificate.ts';
import type { RegionTransport } from '../../calls/regions/region.ts';

/** The transport of a restore drill, which neither calls nor serves other regions. Null without `distributed.region`. */
export function drillTransport(options: OptionValues): RegionTransport | null {
  const certificate = regionCertificateOf(options);
  if (certificate === null) return null;
  return {
    identity: certificate.identity,
    call: () => ({ [Symbol.asyncIterator]: () => ({ next: refuse }) }),
    listen: () => Promise.resolve(() => Promise.resolve()),
  };
}

function refuse(): Promise<never> {
  return Promise.reject(new RegionError('unreached', drillProblem, { namesNextStep: true, isUnsent: true }));
}
