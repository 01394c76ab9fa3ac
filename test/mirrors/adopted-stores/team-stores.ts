import type { Clouds, Service } from './clouds.ts';

/** `variable` is the environment and the variable that the object becomes. `fields` are those of the vendor's SDK. */
type AdoptedObject = readonly [key: string, value: string, variable: string, fields?: object];
type OddObject = readonly [key: string, value: string, reason: string, fields?: object];

/** A store that a team has filled without env-cli. */
export interface TeamStore {
  /** The name of the mirror, and of the folder for its environments. */
  readonly name: string;
  readonly service: Service;
  /** A region of AWS, or the name of a vault, store or project. */
  readonly place: string;
  readonly prefix?: string;
  /** Set if the team wants the fields of its JSON as variables, although another layout adopts more objects. */
  readonly layout?: 'blob';
  /** The journey replaces each `old` in a value. It occurs in at least two objects. */
  readonly adopted: readonly AdoptedObject[];
  readonly leftAlone: readonly OddObject[];
  /** Sets what the SDK cannot set when it creates an object. */
  readonly finish?: (clouds: Clouds) => void;
  /** The words with which the plan announces that tags cause a new version. */
  readonly stampEffect?: string;
}

/** The region in which the policies of the manual cover all names. */
export const wholeStoreRegion = 'us-east-2';

const encrypted = { Type: 'SecureString' };
const ofStack = { Tags: [{ Key: 'aws:cloudformation:stack-name', Value: 'shop' }] };
const database = '{"port":5432,"password":"old","tls":true,"timeout":1.50}';

export const teamStores: readonly TeamStore[] = [
  // A folder of Parameter Store with mixed case.
  {
    name: 'params',
    service: 'Parameter Store',
    place: 'eu-west-1',
    prefix: '/acme/',
    adopted: [
      ['/acme/Billing/Prod/ApiKey', 'old', 'billing/prod ApiKey', { ...encrypted, KeyId: 'alias/billing', Tier: 'Advanced' }],
      ['/acme/Billing/Prod/Hosts', 'a,old', 'billing/prod Hosts', { Type: 'StringList', AllowedPattern: '^[a-z,-]+$' }],
      ['/acme/shop/prod/limits', '{ "orders": 5 }', 'shop/prod limits'],
      ['/acme/shop/prod/db.pool-size', '10\n', 'shop/prod db.pool-size'],
    ],
    leftAlone: [
      ['/acme/region', 'eu', 'has no environment'],
      ['/acme/shop/prod/2fa_issuer', 'shop', 'has no valid name'],
      ['/acme/shop/prod/QUEUE_URL', 'q', 'is managed by CloudFormation', ofStack],
    ],
  },
  // A whole Parameter Store.
  {
    name: 'all-params',
    service: 'Parameter Store',
    place: wholeStoreRegion,
    prefix: '/',
    adopted: [
      ['/Prod/DB_PASSWORD', 'old', 'prod DB_PASSWORD', encrypted],
      ['/Prod/Web/PORT', '80', 'prod/web PORT'],
      ['/config/shop_prod/server.name', 'old', 'config/shop_prod server.name'],
    ],
    leftAlone: [
      ['/cdk-bootstrap/hnb659fds/version', '21', 'is managed by CloudFormation', ofStack],
      ['/AmazonCloudWatch-linux', '{"agent":{}}', 'has no environment'],
    ],
  },
  // A whole Secrets Manager with JSON.
  {
    name: 'all-secrets',
    layout: 'blob',
    service: 'Secrets Manager',
    place: wholeStoreRegion,
    prefix: '/',
    adopted: [
      ['Prod/Db', database, 'prod/db password', { KmsKeyId: 'alias/shop' }],
      ['Stripe@Live', '{"secretKey":"old","account":12345678901234567890}', 'stripe-live secretKey'],
      ['Prod/Db/replica', '{\n  "port": 5433,\n  "host": ""\n}\n', 'prod/db/replica port'],
    ],
    leftAlone: [
      ['github-token', 'text', 'JSON'],
      ['Prod/Keystore', '', 'binary', { SecretString: undefined, SecretBinary: Uint8Array.of(0xff, 0) }],
      ['Prod/Nested', '{"hosts":["a"]}', 'has a list'],
      ['Prod/Queue', '{"url":"q"}', 'is managed by CloudFormation', ofStack],
    ],
  },
  // A folder of Secrets Manager in which only managed secrets have JSON.
  {
    name: 'secrets',
    service: 'Secrets Manager',
    place: 'eu-west-1',
    prefix: 'acme/',
    adopted: [
      ['acme/Prod/stripe-key', 'old', 'prod stripe-key'],
      ['acme/Prod/MailToken', 'old', 'prod MailToken'],
    ],
    leftAlone: ['orders', 'stock', 'users'].map((name) => [
      `acme/Prod/${name}-db`,
      database,
      'is managed by CloudFormation',
      ofStack,
    ]),
  },
  // A Key Vault without environments in its names.
  {
    name: 'vault',
    service: 'Key Vault',
    place: 'shop-prod',
    adopted: [
      ['ConnectionStrings--Default', 'Server=old', 'vault CONNECTIONSTRINGS__DEFAULT'],
      ['db-password', 'old', 'vault DB_PASSWORD'],
      ['StripeApiKey', 'key', 'vault STRIPEAPIKEY', { expiresOn: new Date('2099-01-01') }],
      ['optional', '', 'vault OPTIONAL'],
    ],
    leftAlone: [
      ['2fa-seed', 'seed', 'has no valid name'],
      ['retired', 'key', 'is disabled', { enabled: false }],
      ['storage-key', 'key', 'is managed by', { tags: { CredentialId: 'key1', ProviderAddress: 'storageAccounts/shop' } }],
      ['tls', 'MIIK', 'certificate'],
    ],
    finish: ({ azure }) =>
      azure.vault('shop-prod').put('tls', 'MIIK', {}, { managed: true, contentType: 'application/x-pkcs12' }),
  },
  // A Key Vault with JSON.
  {
    name: 'json-vault',
    layout: 'blob',
    service: 'Key Vault',
    place: 'shared',
    prefix: '/',
    adopted: [
      ['Shop-Prod', database, 'shop-prod password'],
      ['mail', '{"user":"old"}', 'mail user', { contentType: undefined, tags: undefined }],
    ],
    leftAlone: [['token', 'text', 'JSON']],
  },
  // An App Configuration with and without labels.
  {
    name: 'settings',
    service: 'App Configuration',
    place: 'shop-settings',
    prefix: '/',
    adopted: [
      ['Production:App:Color', 'old', 'production App__Color'],
      ['_:App:Color', 'old', 'default App__Color'],
      ['_:Logging:LogLevel:Microsoft.AspNetCore', '', 'default Logging__LogLevel__Microsoft.AspNetCore'],
      ['West Europe:Limits', '{ "orders": 5 }', 'west-europe Limits', { contentType: 'application/json' }],
    ],
    leftAlone: [
      ['_:.appconfig.featureflag/Beta', '{"id":"Beta"}', 'is a feature flag'],
      ['Production:App:Locked', '1', 'is locked'],
      [
        'Production:App:Password',
        '{"uri":"https://shop-prod.vault.azure.net/secrets/db-password"}',
        'is a reference',
        { contentType: 'application/vnd.microsoft.appconfig.keyvaultref+json;charset=utf-8' },
      ],
      ['Production:App:Queue', 'q', 'is managed by Terraform', { tags: { ManagedBy: 'Terraform' } }],
    ],
    finish: ({ azure }) => azure.store('shop-settings').lock('Production', 'App:Locked'),
    stampEffect: 'a revision with a new ETag',
  },
  // A Secret Manager without environments in its names.
  {
    name: 'google',
    service: 'Secret Manager',
    place: 'shop-prod',
    prefix: '/',
    adopted: [
      [
        'db-password',
        'old\n',
        'google db-password',
        { replication: { userManaged: { replicas: [{ location: 'europe-west4' }] } } },
      ],
      ['STRIPE_KEY', 'old', 'google STRIPE_KEY'],
      ['serviceAccount', '{ "type": "service_account" }', 'google serviceAccount'],
    ],
    leftAlone: [
      ['placeholder', '', 'has no version'],
      ['rotated', 'key', 'is managed by a rotation', { rotation: { nextRotationTime: { seconds: 4_000_000_000 } } }],
      ['queue', 'q', 'is managed by Terraform', { labels: { 'goog-terraform-provisioned': 'true' } }],
    ],
  },
  // A Secret Manager with JSON.
  {
    name: 'json-google',
    layout: 'blob',
    service: 'Secret Manager',
    place: 'shared-secrets',
    prefix: '/',
    adopted: [
      ['Shop_Prod', database, 'shop_prod password'],
      ['mail', '{"user":"old"}', 'mail user'],
    ],
    leftAlone: [['token', 'text', 'JSON']],
  },
];
