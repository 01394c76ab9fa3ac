import { Module } from '@nestjs/common';

import { service, token } from '../../base/providers.ts';
import { REGION } from '../../calls/regions/region.ts';
import { MirrorsModule } from '../mirrors/mirrors.module.ts';
import { PlacementsController } from './admin/placements.controller.ts';
import { RegionOperations } from './admin/region-operations.ts';
import { RegionsController } from './admin/regions.controller.ts';
import { ConflictsController } from './conflicts/conflicts.controller.ts';
import { RegionMetrics } from './status/region-metrics.ts';

/** The API and the metrics with which administrators run a federation. */
@Module({
  imports: [MirrorsModule],
  controllers: [RegionsController, PlacementsController, ConflictsController],
  providers: [
    RegionOperations,
    service(token<RegionMetrics | null>('region metrics'), [REGION], (region) => ({
      start: () => region && new RegionMetrics(region),
      stop: (metrics) => metrics?.stop(),
      figures: (metrics) => metrics?.figures() ?? {},
    })),
  ],
})
export class RegionAdminModule {}
