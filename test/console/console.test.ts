import { describeWhere } from '../support/capability.ts';
import { isFullRun } from '../support/full-run.ts';
import { chromiumMissing } from './browser.ts';
import { clipboardJourneys } from './clipboard-journeys.ts';
import { editingJourneys } from './editing-journeys.ts';
import { failureJourneys } from './failure-journeys.ts';
import { pointerJourneys } from './pointer-journeys.ts';
import { screenJourneys } from './screen-journeys.ts';
import { Stage } from './stage.ts';

describeWhere('the console in Chromium', chromiumMissing, () => {
  const stage = new Stage();
  screenJourneys(stage);
  if (isFullRun) {
    editingJourneys(stage);
    clipboardJourneys(stage);
    pointerJourneys(stage);
  }
  // These end with a cluster that has no leader.
  failureJourneys(stage);
});
