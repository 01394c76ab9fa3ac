import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { sdkClientsOf } from '../../libs/mirrors/providers/aws/src/testing/sdk-clients.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { type Clouds, useClouds } from './adopted-stores/clouds.ts';

const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)(
  'a lost cluster with mirrors to stores (ministack, our fake of Key Vault) and files',
  () => {
    let clouds: Clouds;
    let printedPull: string;
    const path = (name: string): string => join(clouds.cluster.folder, name);
    const secrets = () => clouds.open['Secrets Manager'](clouds.aws.region);
    const parameters = () => clouds.open['Parameter Store'](clouds.aws.region);
    const command = (line: string, exitCode = 0) => clouds.admin.output(`${line} --timeout 2m`, { exitCode });
    const run = async (...lines: string[]): Promise<void> => {
      for (const line of lines) await command(line);
    };
    /** A star marks a secret. */
    const variablesOf = async (environment: string): Promise<string> => {
      const { variables } = (await clouds.cluster.client.environments.get(environment, { view: 'full' })).environment;
      return variables.map(({ name, value, secret }) => `${name}=${value}${secret ? '*' : ''}`).join(' ');
    };
    const revision = async (): Promise<unknown> => JSON.parse(await command('get base/all -o json')).header.revision;
    const findings = (): Promise<string> =>
      eventually('the end of all deliveries', async () => {
        const { mirrors } = JSON.parse(await command('mirror list -o json')) as {
          mirrors: { pendingCount: number; paused: boolean }[];
        };
        expect(mirrors.filter(({ pendingCount, paused }) => pendingCount > 0 && !paused)).toEqual([]);
        return await command('doctor -o json', 1);
      });

    beforeAll(async () => {
      clouds = await useClouds(ministack!);
      const [aws, params] = [`${secrets().flags} --layout per-variable`, parameters().flags];
      await run(
        `mirror create aws ${aws} --target-prefix acme/ --prefix shop/`,
        `mirror create params ${params} --target-prefix /acme/plain/ --prefix shop/ --variables plain --encrypt-secrets-only`,
        `mirror create vault ${clouds.open['Key Vault']('lost-cluster').flags} --prefix net/`,
        `mirror create files --file ${path('files')} --prefix web/ --withdrawal leave`,
        `mirror create paused --file ${path('paused')} --prefix shop/hooks --yes`,
        `mirror create late --file ${path('late')} --prefix shop/late --yes`,
        `mirror create refilled --file ${path('refilled')} --prefix shop/app --yes`,
        'create base/all SHARED=old',
        'link grant base/all web/',
        'create shop/app --secret KEY=old',
        'create shop/hooks WEBHOOK=old',
        'create shop/late V=old',
        'create shop/gone --secret V=old',
        'create shop/marked PASS=old MARKED=same',
        'create shop/prod DB_HOST=db1 GONE=old',
        'set shop/prod --secret REGION=eu',
        'create shop/leak --secret LEAKED=revoked OTHER=fine',
        'create net/prod --secret ConnectionStrings__Default=old Jwt__Key=same',
        'create web/child --parents base/all',
        'create web/deleted V=old',
        'create web/prod LEVEL=info REMOVED=old',
        'mirror wait',
        'delete web/deleted --yes',
        'mirror wait',
        'mirror pause paused',
        `backup ${path('backup')}`,
        'set shop/app --secret KEY=new',
        'set shop/hooks --secret WEBHOOK=new',
        'set shop/prod --no-secret DB_HOST=db2 FEATURE=on',
        'mark shop/prod REGION --no-secret --yes',
        'unset shop/prod GONE',
        'unset shop/leak LEAKED',
        'set net/prod --secret ConnectionStrings__Default=new api.key=only-copy',
        'set base/all SHARED=new',
        'set web/prod LEVEL=debug',
        'unset web/prod REMOVED',
        'create shop/discarded V=wrong',
        'set shop/marked --secret PASS=new',
        'mark shop/marked MARKED --secret',
        'delete shop/gone --yes',
        'set shop/late --secret TEMP=revoked --wait mirrored',
        'mirror pause late',
        'unset shop/late TEMP',
        'mirror wait aws params vault files refilled',
      );
      await secrets().add('acme/shop/foreign/TOKEN', 'of-another-program');
      await run('mirror pause refilled');
      rmSync(path('refilled'), { recursive: true });
    });

    test('a healthy mirror to a store that changes names is equal to the cluster', async () => {
      expect(await command('cloud sync check --mirrors vault')).toContain('All environments are equal');
      expect(await command('cloud get net/prod --mirror vault')).toContain('api.key');
    });

    describe('after the restore', () => {
      beforeAll(async () => {
        printedPull = /^ +env-cli (cloud sync pull.*)$/m.exec(await clouds.cluster.restore(path('backup')))![1]!;
        await findings();
        // The mirror then stays behind the import, as a slow store does.
        await run('mirror pause refilled');
      });

      test('a removed variable stays unreadable at its targets, and doctor names it', async () => {
        const found = await findings();
        for (const text of [
          'env-cli unset shop/leak LEAKED',
          'env-cli delete shop/gone',
          'GONE of shop/prod',
          'REMOVED of web/prod',
        ])
          expect(found).toContain(text);
        // Another target has a newer value, which a removal would discard.
        expect(found).not.toContain('unset shop/marked');
        expect((await secrets().inspect())['acme/shop/leak/LEAKED']?.value ?? null).toBeNull();
        expect(Object.keys(await parameters().inspect())).not.toContain('/acme/plain/shop/prod/GONE');
        expect(await command('mirror status aws')).toContain('LEAKED');
      });

      test('an empty target gets the values of the backup, and the status lists them', async () => {
        expect(readFileSync(path('refilled/shop/app.env'), 'utf8')).toContain('KEY=old');
        expect(await command('mirror status refilled')).toMatch(/KEY\s+repaired/);
      });

      test('a push names the objects that it deletes', async () => {
        const output = await command('cloud sync push shop/discarded --mirrors aws,params --overwrite');
        expect(output).toContain('deleted /acme/plain/shop/discarded/V');
        expect(output).toContain('They deleted 2 objects.');
        expect(Object.keys(await parameters().inspect())).not.toContain('/acme/plain/shop/discarded/V');
      });

      describe('and the printed command', () => {
        let output: string;
        beforeAll(async () => void (output = await command(printedPull)));

        test('no empty or paused target replaces a rescued value with an old one', async () => {
          expect(await variablesOf('shop/app')).toBe('KEY=new*');
          expect(await variablesOf('shop/hooks')).toBe('WEBHOOK=new*');
        });

        test('the pull imports no object that no lost revision has written', async () => {
          expect(await command('list')).not.toMatch(/web\/deleted|shop\/foreign/);
        });

        test('a variable returns under its own name from a store that changes names', async () => {
          expect(await variablesOf('net/prod')).toBe('ConnectionStrings__Default=new* Jwt__Key=same* api.key=only-copy*');
        });

        test('a value that a mirror has as a plain one returns as one, and the pull names each mark that it adds', async () => {
          expect(await variablesOf('shop/prod')).toBe('DB_HOST=db2 FEATURE=on GONE=old REGION=eu');
          expect(await variablesOf('web/prod')).toBe('LEVEL=debug* REMOVED=old');
          expect(output).toContain('env-cli mark web/prod LEVEL --no-secret');
          expect(output).toContain('env-cli mark shop/prod REGION --secret');
        });

        test('a paused mirror does not bring back a secret that another target shows as removed', async () => {
          expect(await variablesOf('shop/late')).toBe('V=old');
          expect(output.replaceAll(/\s+/g, ' ')).toContain('has TEMP, which was later removed from the target of aws');
        });

        test('a later deletion by another program is repaired, although the mirror keeps a removal beside it', async () => {
          await sdkClientsOf(clouds.aws).ssm.deleteParameter({ Name: '/acme/plain/shop/prod/DB_HOST' });
          await command('cloud sync push shop/prod --mirrors params', 1);
          expect(await parameters().read('/acme/plain/shop/prod/DB_HOST')).toBe('db2');
        });

        test('the pull names the removals, and a rescue of other variables does not undo them', async () => {
          for (const words of ['shop/leak LEAKED', 'shop/prod GONE', 'web/prod REMOVED'])
            expect(output).toContain(`env-cli unset ${words}`);
          expect(output).toContain('\n  env-cli mark shop/marked MARKED --secret\n');
          expect(readFileSync(path('files/web/prod.env'), 'utf8')).not.toContain('REMOVED');
        });

        test('the pull and doctor name the source of an inherited value, and doctor proposes no further pull', async () => {
          const found = await findings();
          for (const text of [output.replaceAll(/\s+/g, ' '), found]) {
            expect(text).toContain('env-cli cloud get web/child --mirror files --reveal');
            expect(text).toContain('env-cli set base/all SHARED');
          }
          expect(found).not.toMatch(/cloud sync pull [^"]*web\/child/);
        });

        test('a second run changes nothing, and neither does the command of 0.7.0', async () => {
          const before = await revision();
          expect(await command(printedPull)).toContain('Nothing was imported.');
          await run('cloud sync pull --mirrors files,paused,refilled,vault,params --overwrite --yes');
          expect(await revision()).toBe(before);
        });

        test('the proposed commands bring all mirrors into line', async () => {
          await run(
            'unset shop/leak LEAKED',
            'unset shop/prod GONE',
            'cloud sync push web/prod --mirrors files --overwrite',
            'set base/all SHARED=new',
            'delete shop/gone --yes',
            // An environment without variables has no object.
            'unset shop/leak OTHER',
            'mark shop/marked MARKED --secret',
            'mirror resume late',
            'cloud sync push shop/late --mirrors late --overwrite',
            'mirror resume paused',
            'mirror resume refilled',
            'mirror wait',
            'cloud sync check',
          );
          expect(readFileSync(path('files/web/prod.env'), 'utf8')).toContain('REMOVED=old');
        });
      });
    });
  },
);
