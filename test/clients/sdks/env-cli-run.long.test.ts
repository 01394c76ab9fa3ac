import { beforeAll } from '@jest/globals';

import { serverOf } from '../../compat/packed-build.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { goMissing } from '../../support/go-checks.ts';
import { type SdkCluster, useSdkCluster } from './sdk-cluster.ts';
import { starterCases } from './starter-cases.ts';

describeWhere('programs that start a command, at members of 0.5.0', linuxMissing ?? goMissing, () => {
  let cluster: SdkCluster;

  beforeAll(async () => {
    cluster = await useSdkCluster({ members: 3, program: () => serverOf('level-5-5b21c1f') });
  });

  starterCases(() => cluster);
});
