import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { expect } from '@jest/globals';

import { all } from '../support/all-items.ts';
import { createLinks } from './linked-data.ts';

const hourMs = 3_600_000;
const secret = (value: string) => ({ value, secret: true });

type Step = (client: Client, folder: string) => Promise<void>;

const grantOf = (subject: string) => ({ subject, role: 'consumer', namespace: 'default', environments: 'shop/' }) as const;

/** Each step uses what its feature level has added. The folder is for the files of mirrors. */
const stepsByLevel: Readonly<Record<number, Step>> = {
  1: async ({ environments, cluster, mirrors }, folder) => {
    await environments.create('shop/compacted', { variables: { A: '1' } });
    await cluster.compact((await environments.set('shop/compacted', { A: '2' })).revision);
    const variables = { PORT: { value: '80', comment: 'public' }, TEXT: 'two wörds', EMPTY: '', KEY: secret('first key') };
    const { revision } = await environments.create('shop/prod', { variables, labels: { team: 'shop' } });
    await environments.set('shop/prod', { PORT: '81', KEY: secret('second key') }, { ifRevision: revision });
    await expect(environments.set('shop/prod', { PORT: 'refused' }, { ifRevision: revision })).rejects.toMatchObject({
      reason: 'CONDITION_FAILED',
    });
    await environments.unset('shop/prod', ['EMPTY'], { reason: 'unused' });
    await cluster.rotateDataKey();
    await environments.write({
      operations: [
        { kind: 'restore', environment: 'shop/prod', revision },
        { kind: 'set', environment: 'shop/dev', variables: { A: '1', B: '1' }, createIfAbsent: true },
        { kind: 'set', environment: 'shop/deleted', variables: { A: '1' }, createIfAbsent: true },
      ],
    });
    await environments.replace('shop/dev', { B: '2', KEY: secret('third key') });
    await environments.delete('shop/deleted');
    await cluster.setQuota(2 ** 30);
    const target = { provider: 'file', directory: join(folder, 'shop'), format: 'dotenv' } as const;
    await mirrors.create({ name: 'shop', target, prefix: 'shop/' });
    await mirrors.update({ name: 'shop', target, prefix: 'shop/', drift: 'report' });
  },
  2: async ({ cluster }) => {
    for (const held of [true, false]) await cluster.holdLevel(held);
  },
  3: async ({ access, environments, identities }) => {
    await access.change([{ give: grantOf('service:default/web') }, { give: grantOf('gone') }]);
    await access.change([{ revoke: grantOf('gone') }]);
    await identities.createToken('web');
    await environments.set('shop/prod', { KEY: 'keeps its mark' });
  },
  4: async (client) => {
    await createLinks(client);
    await client.environments.set('shop/dev', { KEY: { keepValue: true, comment: 'kept' } });
    await client.environments.set('shop/dev', { CERT: { value: 'a', expireTime: new Date(Date.now() + 1000 * hourMs) } });
  },
  5: async ({ environments, protections, requests }) => {
    await environments.create('shop/leak', { variables: { KEY: secret('leaked') } });
    await environments.set('shop/leak', { KEY: 'fresh' });
    await environments.redact('shop/leak', 'KEY');
    await environments.set('shop/dev', { B: 'temporary' }, { temporaryMs: hourMs });
    await environments.create('shop/guarded', { variables: { A: '1' } });
    await protections.put([{ scope: 'shop/guarded', selfApproval: true }]);
    const at = new Date(Date.now() + hourMs);
    const { number } = (await environments.set('shop/guarded', { KEY: secret('proposed') }, { at })).request!;
    await requests.approve(number, (await requests.show(number)).nonce);
    await requests.close((await environments.set('shop/guarded', { A: '2' }, { at })).request!.number);
  },
  6: async ({ mirrors, protections }, folder) => {
    await protections.put([{ scope: 'shop/leak', selfApproval: true, emergency: ['oncall'] }]);
    const target = { provider: 'file', directory: join(folder, 'plain'), format: 'json' } as const;
    await mirrors.create({ name: 'plain', target, prefix: 'shop/dev', variables: 'plain', scanIntervalMs: 6 * hourMs });
  },
};

/** Stores many kinds of data below `shop/`, as far as a feature level has them. */
export async function createVariedData(client: Client, level: number, folder: string): Promise<void> {
  for (const [needed, step] of Object.entries(stepsByLevel)) if (level >= Number(needed)) await step(client, folder);
}

/** What a cluster serves of {@link createVariedData}, in the fields that the SDKs of all builds have. */
export async function variedDataOf(client: Client, level: number) {
  const { environments, mirrors, access, identities, schemas, protections, requests } = client;
  const found = await all(environments.list({ prefix: 'shop/', view: 'full', consistency: 'strong' }));
  const histories = await Promise.all(
    [...found.map(({ name }) => name), 'shop/deleted'].map((name) => all(environments.history(name, { view: 'full' }))),
  );
  return {
    environments: found.map((each) => ({
      ...pick(each, 'name', 'labels', 'createRevision', 'modifyRevision'),
      variables: each.variables.map((variable) => pick(variable, 'name', 'value', 'secret', 'comment')),
    })),
    changes: histories.flat().map((change) => ({
      ...pick(change, 'revision', 'kind', 'reason', 'time'),
      variables: change.variables.map(({ name, before, after }) => [name, before?.value, after?.value]),
    })),
    mirrors: (await mirrors.list()).mirrors.map((each) => ({
      ...pick(each, 'name', 'prefix', 'drift'),
      ...(level >= 6 && pick(each, 'variables', 'scanIntervalMs')),
    })),
    ...(level >= 3 && {
      grants: (await all(access.show())).map((each) => pick(each, 'subject', 'role', 'environments')),
      tokens: (await all(identities.tokens())).map(({ id }) => id),
    }),
    ...(level >= 4 && { schemas: (await all(schemas.list())).map((each) => pick(each, 'name', 'scope', 'variables')) }),
    ...(level >= 5 && {
      protections: (await all(protections.list())).map((each) => [each.scope, each.selfApproval, each.emergency ?? []]),
      temporaryValues: (await all(requests.temporaryValues())).length,
      requests: (await all(requests.list())).map((each) => pick(each, 'number', 'state')),
    }),
  };
}

function pick<T, Key extends keyof T>(object: T, ...keys: readonly Key[]): Pick<T, Key> {
  return Object.fromEntries(keys.map((key) => [key, object[key]])) as Pick<T, Key>;
}
