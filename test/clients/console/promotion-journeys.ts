import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

export function promotionJourneys(stage: Stage): void {
  const promote = (): Promise<unknown> => stage.site.admin.run('promote shop/staging shop/prod');

  test('the console and the command line continue the promotions of each other, and move secrets only on request', async () => {
    const { environments, schemas } = stage.admin;
    await schemas.put({ name: 'shop', scope: 'shop/', variables: { DEBUG_PORT: { local: true } } });
    await environments.create('shop/staging', { variables: { HOST: 'staging', OLD: '1', POOL: '8' } });
    await environments.create('shop/prod', { variables: { HOST: 'prod' } });
    await promote();
    await environments.unset('shop/staging', ['OLD']);
    await environments.set('shop/staging', {
      POOL: '16',
      SITE: { template: 'www.${HOST}' },
      KEY: { value: 'not-real', secret: true },
      DEBUG_PORT: '9229',
    });

    const editor = await stage.holder('editor', 'shop/');
    await editor.push('Promote');
    await editor.sees('You need the “reveal” right for shop/prod.');

    const visitor = await stage.holder('developer', 'shop/');
    await visitor.push('Promote');
    await visitor.sees('Result: www.prod');
    await visitor.inspect('promotion');
    await environments.set('shop/prod', { LATE: '1' });
    await visitor.push('Promote 3 changes');
    await visitor.sees('nothing was written');
    await visitor.push('Promote 3 changes');
    await visitor.sees('Promoted shop/staging to shop/prod.');
    const promoted = { HOST: 'prod', LATE: '1', POOL: '16', SITE: 'template:www.${HOST}' };
    expect([await stage.defined('shop/prod'), await visitor.revealingCalls()]).toEqual([promoted, []]);

    await environments.set('shop/staging', { POOL: '24' });
    await visitor.push('Promote');
    await visitor.push('Chosen variables');
    await visitor.tick('KEY');
    await visitor.inspect('promotion-chosen');
    await visitor.push('Promote 1 change');
    await visitor.sees('same as staging');
    await promote();
    expect(await stage.defined('shop/prod')).toEqual({ ...promoted, POOL: '24', KEY: 'secret:not-real' });
  });
}
