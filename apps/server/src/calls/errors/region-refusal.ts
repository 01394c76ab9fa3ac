import type { RegionError, RegionErrorCode } from '@env-cli/federation';

import { Refused, type RegionRefusalCode } from './refusal.ts';

const refusalCodes: Readonly<Record<Exclude<RegionErrorCode, 'changed'>, RegionRefusalCode>> = {
  unreached: 'region-unreached',
  certificate: 'region-certificate',
  unavailable: 'region-unavailable',
  rejected: 'region-rejected',
  invalid: 'region-invalid',
  'unknown-region': 'region-not-found',
  'unknown-placement': 'placement-not-found',
  overlap: 'placement-overlap',
  'names-exist': 'placement-names-exist',
  residency: 'residency',
  'not-home': 'placement-elsewhere',
  'not-ready': 'region-not-ready',
};

/** The refusal that a client receives for a failure of the federation. */
export function refusedOf({ code, message, namesNextStep }: RegionError): Refused {
  return new Refused(
    code === 'changed' ? { code: 'regions-changed' } : { code: refusalCodes[code], problem: message, namesNextStep },
  );
}
