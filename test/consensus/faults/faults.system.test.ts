import { describeTrial, failpointTest, mainFaults, recoveryTests } from './trial-suite.ts';

describeTrial(
  50,
  () => {
    recoveryTests(mainFaults);
    failpointTest({ 'log sync': 'kill before', 'hard state': 'kill after' });
  },
  { shortLived: true },
);
