import { TargetError } from '@env-cli/outbox';

import type { GooglePlace } from './google-target.ts';

/** A service of Google Cloud, as its host names and the variables of gcloud spell it. */
export type GoogleService =
  'secretmanager' | 'parametermanager' | 'iamcredentials' | 'run' | 'cloudfunctions' | 'runtimeconfig' | 'cloudkms';

/** Services whose global endpoint also has the objects of regions. */
const globalServices: readonly GoogleService[] = ['run', 'cloudfunctions', 'cloudkms'];

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** The URL without a path. */
  readonly origin: string;
  /** Whether the calls are not encrypted and have no credentials. Only an emulator on this machine can have such an endpoint. */
  readonly isEmulator: boolean;
}

/**
 * The variable with the endpoint of a service. gcloud reads the same one. `{location}` in its value stands for the region of the
 * mirror.
 */
export function endpointVariable(service: GoogleService): string {
  return `CLOUDSDK_API_ENDPOINT_OVERRIDES_${service.toUpperCase()}`;
}

/** The endpoint of a mirror; null if the SDK chooses it. Throws {@link TargetError} (`unavailable`) if the variable is not valid. */
export function endpointOf(
  service: GoogleService,
  { location }: Pick<GooglePlace, 'location'>,
  env: Readonly<Record<string, string | undefined>>,
): Endpoint | null {
  const name = endpointVariable(service);
  const written = env[name] ?? '';
  if (written === '' && (location === '' || globalServices.includes(service))) return null;
  const text = (written === '' ? `https://${service}.{location}.rep.googleapis.com` : written).replaceAll('{location}', location);
  const url = URL.canParse(text) ? new URL(text) : null;
  const isEmulator = url?.protocol === 'http:';
  if (url === null || !(isEmulator || url.protocol === 'https:')) {
    throw invalid(name, 'must be a URL such as https://secretmanager-internal.p.googleapis.com/');
  }
  if (isEmulator && !['127.0.0.1', '[::1]', 'localhost'].includes(url.hostname)) {
    throw invalid(name, 'must start with https://, because values would be sent without encryption');
  }
  return { host: url.hostname, port: Number(url.port) || (isEmulator ? 80 : 443), origin: url.origin, isEmulator };
}

function invalid(name: string, problem: string): TargetError {
  return new TargetError('unavailable', `the environment variable ${name} ${problem}: change it and restart the member`);
}
