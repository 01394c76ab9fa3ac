import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { clipboardJourneys } from './clipboard-journeys.ts';
import { editingJourneys } from './editing-journeys.ts';
import { pointerJourneys } from './pointer-journeys.ts';
import { Stage } from './stage.ts';

describeWhere('editing in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  editingJourneys(stage);
  clipboardJourneys(stage);
  pointerJourneys(stage);
});
