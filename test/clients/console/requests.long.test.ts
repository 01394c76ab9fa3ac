import { describeWhere } from '../../support/capability.ts';
import { approvalJourney } from './approval-journey.ts';
import { chromiumMissing } from './browser.ts';
import { protectionJourneys } from './protection-journeys.ts';
import { requestJourneys } from './request-journeys.ts';
import { reviewJourneys } from './review-journeys.ts';
import { Stage } from './stage.ts';

describeWhere('change requests and temporary values in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  approvalJourney(stage);
  requestJourneys(stage);
  reviewJourneys(stage);
  protectionJourneys(stage);
});
