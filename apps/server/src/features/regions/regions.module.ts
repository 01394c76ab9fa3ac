import { Global, Inject, Module, type OnApplicationBootstrap } from '@nestjs/common';
import { LOG } from '../../base/observability/log.ts';
import { OPTIONS } from '../../base/options/table.ts';
import { factory, service } from '../../base/providers.ts';
import { Services } from '../../base/services.ts';
import { AUDIT } from '../../calls/audit/audit.ts';
import { FAULTS } from '../../calls/errors/faults.ts';
import { REGION, REGION_TRANSPORT, type RegionTransport } from '../../calls/regions/region.ts';
import { SECRETS } from '../../calls/secrets/secrets.ts';
import { MEMBER } from '../../member/member.ts';
import { drillTransport } from '../../transport/regions/drill-transport.ts';
import { regionTransportService } from '../../transport/regions/region-transport.ts';
import { RUNNING_REGION, RunningRegion } from './running-region.ts';

/** The federation of regions. The module is global, because the calls of other features can concern another region. */
@Global()
@Module({
  providers: [
    service(REGION_TRANSPORT, [MEMBER, OPTIONS, LOG], (member, options, log) =>
      member.isDrill ? { start: () => drillTransport(options) } : regionTransportService(options, log),
    ),
    service(
      RUNNING_REGION,
      [REGION_TRANSPORT, MEMBER, SECRETS, OPTIONS, LOG, AUDIT, FAULTS],
      (transport, member, secrets, options, log, audit, faults) => ({
        start: () => transport && new RunningRegion({ transport, member, secrets, options, log, audit, faults }),
        stop: (region) => region?.stop(),
      }),
    ),
    factory(REGION, [RUNNING_REGION], (region) => region),
  ],
  exports: [REGION, REGION_TRANSPORT],
})
export class RegionsModule implements OnApplicationBootstrap {
  constructor(
    @Inject(REGION_TRANSPORT) private readonly transport: RegionTransport | null,
    @Inject(RUNNING_REGION) private readonly region: RunningRegion | null,
    @Inject(Services) private readonly services: Services,
  ) {}

  /** All features have added their methods by now. */
  async onApplicationBootstrap(): Promise<void> {
    const { transport, region } = this;
    if (transport === null || region === null) return;
    await this.services.start({ start: () => transport.listen(region.router), stop: (close) => close() });
  }
}
