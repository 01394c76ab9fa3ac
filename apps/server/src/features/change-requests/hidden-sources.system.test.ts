import { expect, test } from '@jest/globals';

import { set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

test('without a link grant, a refusal shows neither that a source exists nor that it is protected', async () => {
  const app = await ProtectedApi.start();
  try {
    await app.write(['app/prod', 'hr/open', 'hr/protected'].map((name) => set(name, { KEY: '1' })));
    await app.protect(['app/prod', 'hr/protected']);
    const refusals = new Set<string>();
    for (const source of ['hr/open', 'hr/protected', 'hr/missing']) {
      const refusal = await app.refused(() => app.submit('max', [set('app/prod', { COPY: { template: `\${${source}:KEY}` } })]));
      refusals.add(refusal.replaceAll(source, 'SOURCE'));
    }
    expect([...refusals]).toEqual([expect.stringMatching(/^link-not-granted/)]);
  } finally {
    await app.close();
  }
});
