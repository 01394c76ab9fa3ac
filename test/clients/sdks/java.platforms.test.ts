import { describeWhere, missingOf } from '../../support/capability.ts';
import { bundledMember } from '../../support/cluster.ts';
import { javaPrograms } from './java/build.ts';
import { Example } from './java/example.ts';
import { testJourney } from './java/journey.ts';

describeWhere('the API and its example in Java', missingOf(...javaPrograms), () => testJourney(new Example(() => bundledMember)));
