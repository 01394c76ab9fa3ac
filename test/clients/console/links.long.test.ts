import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { instanceJourneys } from './instance-journeys.ts';
import { linkJourneys } from './link-journeys.ts';
import { promotionJourneys } from './promotion-journeys.ts';
import { Stage } from './stage.ts';

describeWhere('links, schemas and promotions in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  linkJourneys(stage);
  promotionJourneys(stage);
  instanceJourneys(stage);
});
