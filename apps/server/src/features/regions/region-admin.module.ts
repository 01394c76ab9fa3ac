import { Module } from '@nestjs/common';

import { PlacementsController } from './admin/placements.controller.ts';
import { RegionOperations } from './admin/region-operations.ts';
import { RegionsController } from './admin/regions.controller.ts';
import { ConflictsController } from './conflicts/conflicts.controller.ts';

/** The API and the metrics with which administrators run a federation. */
@Module({
  controllers: [RegionsController, PlacementsController, ConflictsController],
  providers: [RegionOperations],
})
export class RegionAdminModule {}
