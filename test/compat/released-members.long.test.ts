import { describe } from '@jest/globals';

import { buildsWithClients, clientTests } from './client-tests.ts';

describe.each(buildsWithClients)('the current clients with a member of %s', (build) => {
  clientTests(build, 'member');
});
