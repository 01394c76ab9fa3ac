import { bindRefused } from '../../base/addresses.ts';
import type { Log } from '../../base/observability/log.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { every, type Service } from '../../base/services.ts';
import { regionCertificateOf, regionPathsOf } from '../../base/tls/region-certificate.ts';
import type { RegionTransport } from '../../calls/regions/region.ts';
import { RegionDialer } from './region-dialer.ts';
import { RegionListener } from './region-listener.ts';
import { RegionTls } from './region-tls.ts';

/** The time between two checks of the certificate files and of each connection. */
const defaultCheckMs = 1_000;

/** HTTP/2 with mutual TLS between regions (docs/decisions/0102-region-transport.md). Null without `distributed.region`. */
export function regionTransportService(
  options: OptionValues,
  log: Log,
  checkMs: number = defaultCheckMs,
): Service<RegionTransport | null> {
  const certificate = regionCertificateOf(options);
  if (certificate === null) return { start: () => null };
  const tls = new RegionTls(regionPathsOf(options), certificate, log);
  const dialer = new RegionDialer({ tls, checkMs, addresses: options['distributed.regions'] });
  const transport: RegionTransport = {
    get identity() {
      return tls.certificate.identity;
    },
    get certificates() {
      const { ca, cert } = tls.certificate;
      return { ca, cert };
    },
    call: (...call) => dialer.call(...call),
    listen: async (router) => {
      const address = options['distributed.region_listen'];
      const listener = new RegionListener({ tls, router, log, checkMs });
      await listener.listen(address).catch((error: unknown) => {
        throw bindRefused('distributed.region_listen', 'region-listen', address, error);
      });
      return () => listener.close();
    },
  };
  let stopChecks: (() => void) | undefined;
  return {
    start: () => {
      stopChecks = every(checkMs, () => tls.refresh());
      return transport;
    },
    stop: () => {
      stopChecks?.();
      dialer.close();
    },
    figures: () => ({
      'tls_certificate_end_timestamp_seconds{use="shown to regions"}': Math.floor(tls.certificate.validToMs / 1_000),
    }),
  };
}
