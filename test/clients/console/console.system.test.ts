import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { failureJourneys } from './failure-journeys.ts';
import { screenJourneys } from './screen-journeys.ts';
import { Stage } from './stage.ts';

describeWhere('the console in Chromium', chromiumMissing, () => {
  const stage = new Stage(3, 'light');
  screenJourneys(stage);
  // These end with a cluster that has no leader.
  failureJourneys(stage);
});
