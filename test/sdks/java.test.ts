import { describeWhere } from '../support/capability.ts';
import { bundledMember } from '../support/cluster.ts';
import { javaMissing } from './java/build.ts';
import { Example } from './java/example.ts';
import { testJourney } from './java/journey.ts';

describeWhere('the API and its example in Java', javaMissing, () => testJourney(new Example(() => bundledMember)));
