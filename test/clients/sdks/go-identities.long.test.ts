import { join } from 'node:path';

import { GetWebIdentityTokenCommand, STSClient } from '@aws-sdk/client-sts';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { type LoginCluster, useLoginCluster } from '../../api/http/login-cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { Driver, type Env } from './driver.ts';
import { FakeTokenServices, platformSecret, region } from './fake-token-services.ts';
import { type Outcome, printVariables, Start } from './starters.ts';
import { buildDrivers, type Sdk, sdksMissing } from './tools.ts';

// FAKE stands for the address of the token services, and FILE for a file with their secret.
const gcp = { ENV_CLI_IDENTITY: 'gcp' };
const github = { ENV_CLI_IDENTITY: 'github', ACTIONS_ID_TOKEN_REQUEST_TOKEN: platformSecret };
const azure = { ENV_CLI_IDENTITY: 'azure', ENV_CLI_AUDIENCE: 'api://env' };
const ec2 = { ENV_CLI_IDENTITY: 'aws' };
const aws = { ...ec2, AWS_REGION: region, AWS_EC2_METADATA_DISABLED: 'true' };
const keys = { ...aws, AWS_ACCESS_KEY_ID: 'AKIAUSER', AWS_SECRET_ACCESS_KEY: platformSecret };
const container = { ...aws, AWS_CONTAINER_CREDENTIALS_FULL_URI: 'FAKE/container' };
const stsError = (code: string): string =>
  `<ErrorResponse><Error><Code>${code}</Code><Message>planted</Message></Error></ErrorResponse>`;

describeWhere('identities of platforms in env-cli-run and the Go SDK', linuxMissing ?? sdksMissing, () => {
  let world: LoginCluster;
  let signer: TestIssuer;
  let folder: string;
  let program: string;
  let sdks: readonly Sdk[];
  let base: Env;
  let claims = {};
  const services = new FakeTokenServices((aud) => signer.sign({ aud, sub: 'web', ...claims }));

  const accept = (...audiences: string[]): Promise<unknown> =>
    world.client.identities.setIssuer({
      ...signer.settings({ name: 'cloud', ca: world.ca, audiences }),
      tokenAgeMaxSeconds: 3_600,
    });
  async function run(given: Env, ...flags: readonly string[]): Promise<Outcome> {
    const env = { ...base };
    for (const [name, value] of Object.entries(given))
      env[name] = value === 'FILE' ? join(folder, 'secret') : value.replace('FAKE', services.origin);
    const outcome = await new Start([program], ['web', ...flags, ...printVariables], env).outcome;
    expect(outcome.stderr).not.toMatch(/planted|eyJ/);
    return outcome;
  }

  beforeAll(async () => {
    folder = useFolder();
    writeIn(folder, 'secret', `${platformSecret}\n`);
    [program, sdks, world] = await Promise.all([
      buildEnvCliRun(),
      buildDrivers(folder),
      useLoginCluster(),
      closedAtEnd(services).start(),
    ]);
    // The provider signs only for people, so its server publishes a second issuer.
    signer = await TestIssuer.start(`${world.issuer.url}/cloud`);
    world.issuer.interceptor = async (context, next) =>
      context.path.startsWith('/cloud/') ? (context.body = await signer.load(world.issuer.url + context.path)) : await next();
    await accept('env-cli', 'api://env');
    await world.admin.runAll('create web LEVEL=1', 'access grant cloud:web consumer web');
    base = { ...services.env, ENV_CLI_CONNECTION: (await world.admin.run('invite -o connection')).stdout };
  }, 600_000);
  beforeEach(() => {
    [services.issued, services.failures] = [[], []];
  });

  test('the fake of STS serves the AWS SDK too', async () => {
    const credentials = { accessKeyId: 'AKIAUSER', secretAccessKey: platformSecret };
    const client = new STSClient({ region, credentials, endpoint: services.origin, defaultsMode: 'standard' });
    const { WebIdentityToken } = await client.send(
      new GetWebIdentityTokenCommand({ Audience: ['a'], SigningAlgorithm: 'RS256' }),
    );
    expect([WebIdentityToken?.slice(0, 3), services.issued]).toEqual(['eyJ', ['AKIAUSER for a']]);
  });

  test.each<[string, Env, string]>([
    ['Google Cloud', gcp, 'google for env-cli'],
    ['GitHub Actions', { ...github, ENV_CLI_AUDIENCE: 'api://env' }, 'github for api://env'],
    ['a machine of Azure', azure, 'vm/system for api://env'],
    [
      'App Service',
      { ...azure, IDENTITY_ENDPOINT: 'FAKE/app-service', IDENTITY_HEADER: platformSecret, AZURE_CLIENT_ID: '7' },
      'app/7 for api://env',
    ],
    ['EC2', ec2, 'ASIAMACHINE for env-cli'],
    ['a user of AWS', { ...container, ...keys, ENV_CLI_AUDIENCE: 'api://env' }, 'AKIAUSER for api://env'],
    ['Lambda', { ...keys, AWS_ACCESS_KEY_ID: 'ASIALAMBDA', AWS_SESSION_TOKEN: platformSecret }, 'ASIALAMBDA for env-cli'],
    [
      'ECS',
      {
        ...container,
        AWS_CONTAINER_AUTHORIZATION_TOKEN: platformSecret,
        AWS_REGION: '',
        ECS_CONTAINER_METADATA_URI_V4: 'FAKE/ecs',
      },
      'ASIACONTAINER for env-cli',
    ],
    ['EKS Pod Identity', { ...container, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: 'FILE' }, 'ASIACONTAINER for env-cli'],
    ['IRSA', { ...container, AWS_WEB_IDENTITY_TOKEN_FILE: 'FILE', AWS_ROLE_ARN: 'role' }, 'ASIAPOD for env-cli'],
  ])('env-cli-run logs in with the identity of %s, and its command does not get it', async (_title, env, issued) => {
    const { variables, stderr } = await run(env);
    expect([variables['LEVEL'] ?? stderr, variables['ENV_CLI_IDENTITY'], services.issued]).toEqual(['1', undefined, [issued]]);
  });

  test('a token has precedence over the identity', async () => {
    const { exitCode } = await run({ ...gcp, ENV_CLI_TOKEN: await signer.sign({ sub: 'web' }) });
    expect([exitCode, services.issued]).toEqual([0, []]);
  });

  test.each<[string, Env, number[]]>([
    ['Google Cloud', gcp, [0, 429, 503]],
    ['Azure', azure, [404, 410]],
    ['AWS', keys, [400]],
  ])('temporary failures of %s are repeated', async (_title, env, statuses) => {
    services.failures = statuses.map((status) => [status, stsError('Throttling')]);
    expect(await run(env)).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/waiting for.*TOKEN_UNAVAILABLE/) });
  });

  test.each<[Env, number, string, RegExp]>([
    [gcp, 404, 'planted', /status 404.*service account/],
    [gcp, 200, 'planted', /no JSON Web Token/],
    [github, 307, '', /status 307/],
    [azure, 200, '{planted', /unexpected form/],
    [keys, 403, stsError('AccessDenied'), /AccessDenied.*sts:GetWebIdentityToken/],
  ])('a refusal of the token service is not repeated (%#)', async (env, status, body, message) => {
    services.failures = [[status, body]];
    expect(await run(env)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(message) });
  });

  test.each<[RegExp, number, Env]>([
    [/aws, azure, gcp or github/, 2, { ENV_CLI_IDENTITY: 'planted' }],
    [/needs ENV_CLI_AUDIENCE/, 2, { ENV_CLI_IDENTITY: 'azure' }],
    [/contains a connection/, 2, { ...gcp, ENV_CLI_AUDIENCE: 'envcli-connection.1.planted' }],
    [/needs TLS/, 2, { ...gcp, ENV_CLI_CONNECTION: '', ENV_CLI_URL: 'FAKE' }],
    [/id-token: write/, 1, { ENV_CLI_IDENTITY: 'github' }],
    [/a line break/, 1, { ...github, ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'planted\nplanted' }],
    [/a role of AWS/, 1, aws],
    [/reads no profiles/, 1, { ...ec2, AWS_PROFILE: 'dev' }],
    [/Set AWS_REGION/, 1, { ...keys, AWS_REGION: '' }],
    [/region is invalid/, 1, { ...keys, AWS_REGION: 'planted/' }],
    [/cannot read the file/, 1, { ...aws, AWS_WEB_IDENTITY_TOKEN_FILE: 'planted' }],
    [/STS returned the status 400/, 1, { ...keys, AWS_SECRET_ACCESS_KEY: 'wrong' }],
  ])('a wrong setting is refused with %s and exit code %d', async (message, exitCode, env) => {
    expect(await run(env)).toMatchObject({ exitCode, stderr: expect.stringMatching(message) });
  });

  test('an image without the CAs for a token service gets the next step', async () => {
    expect((await run({ ...keys, AWS_ENDPOINT_URL_STS: world.issuer.url })).stderr).toContain('ca-certificates');
  });

  test('the Go SDK keeps its token while it follows, and gets another one when the cluster refuses it', async () => {
    const driver = new Driver(
      sdks.find(({ name }) => name === 'Go')!,
      { args: ['live', 'web'], env: { ...base, ...gcp } },
    );
    try {
      await driver.next('change');
      await world.admin.run('set web LEVEL=2');
      await driver.next('change', ({ level }) => level === '2');
      expect(services.issued).toHaveLength(1);
      claims = { aud: 'next' };
      await accept('next');
      for (const next of ['3', '4']) {
        await world.admin.run(`set web LEVEL=${next}`);
        await driver.next('change', ({ level }) => level === next);
      }
      expect(services.issued).toHaveLength(2);
      expect(driver.linesOf('change').map(({ state }) => state)).not.toContain('revoked');
    } finally {
      await driver.close();
    }
    expect(driver.log).not.toContain('eyJ');
  });

  test('a token service that stays down ends with the exit code of an outage', async () => {
    services.failures = Array.from({ length: 100 }, () => [503, '']);
    expect(await run(gcp, '--timeout=500ms')).toMatchObject({ exitCode: 5, stdout: '' });
  });
});
