import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

describeWhere('an object store', Seaweed.missing(), () => {
  describeKubernetes('a Store with backup.url', { nodes: true }, () => {
    let objects: Seaweed;
    let store: StoreUnderTest;
    beforeAll(async () => {
      objects = await Seaweed.start();
      const env = Object.entries({ ...objects.env, AWS_EC2_METADATA_DISABLED: 'true' }).map(([name, value]) => ({
        name: name.includes('_KEY') ? `ENV_CLI_BUCKET_${name}` : name,
        value,
      }));
      store = await StoreUnderTest.start({ members: 1, backup: { enabled: false }, env });
      await store.reaches('Ready');
    });
    afterAll(() => Promise.all([store?.cluster.stop(), objects?.stop()]));

    test('a Store without a volume for backups gets its secret back from the object store', async () => {
      const url = objects.url('main');
      await store.cli('set shop/payments --secret TOKEN=saved --create');
      await store.change({ backup: { url } });
      await eventually(
        'the upload',
        () => store.cluster.kubelet.logs().includes('the scheduled backup is complete'),
        testMsMax / 2,
      );
      await store.reaches('Ready');
      await store.cli('set shop/payments --secret TOKEN=lost');
      await store.change({ restoreFrom: { url } });
      await store.reaches('Stalled=True/RestoreWaits');
      await store.kubectl('delete sts -l env-cli.io/store=main');
      await store.replaces(1);
      expect(await store.cli('get shop/payments TOKEN --reveal')).toBe('saved\n');
    });
  });
});
