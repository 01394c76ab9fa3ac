import type { Operation, Updates, VariableUpdate } from '@env-cli/client';

export type Creation = Extract<Operation, { kind: 'create' }>;

const stages = ['dev', 'staging', 'prod'] as const;

/** One value for all stages, or one for each. Null: the stage lacks the variable. */
type Row = readonly [values: string | readonly (string | null)[], properties?: Omit<VariableUpdate, 'value'>];

export const unreal = (word: string): string => `demo-${word}-not-real`;
const secret = (word: string): Row => [stages.map((stage) => unreal(`${word}-${stage}`)), { secret: true }];
export const address = (host: string, port: number): Row => [
  [`http://localhost:${port}`, `https://${host}.staging.acme.test`, `https://${host}.acme.test`],
  { type: 'url' },
];
const database = (name: string): Readonly<Record<string, Row>> => ({
  DB_URL: [['localhost', 'db.staging.internal', 'db.internal'].map((host) => `postgres://${host}/${name}`)],
  DB_PASSWORD: secret(name),
});

export function service(name: string, team: string, description: string, own: Readonly<Record<string, Row>>): Creation[] {
  const rows = Object.entries<Row>({ LOG_LEVEL: [['debug', 'info', 'warn']], OTEL_SERVICE_NAME: [name], ...own });
  return stages.map((stage, at) => ({
    kind: 'create',
    environment: `${name}/${stage}`,
    labels: { team, tier: String(stages.length - at) },
    description,
    variables: Object.fromEntries(
      rows.flatMap(([variable, [values, properties]]) => {
        const value = typeof values === 'string' ? values : (values[at] ?? null);
        return value === null ? [] : [[variable, { value, secret: false, ...properties }]];
      }),
    ),
  }));
}

function store(name: string, currency: string, zone: string): Creation {
  return {
    kind: 'create',
    environment: `stores/${name}`,
    labels: { team: 'retail' },
    description: 'The tills of one store',
    variables: {
      CURRENCY: currency,
      TZ: zone,
      OFFLINE_LIMIT: { value: '50', type: 'number', comment: 'Highest card payment without a connection' },
      TERMINAL_KEY: { value: unreal(name), secret: true },
    },
  };
}

export const exampleEnvironments: readonly Creation[] = [
  ...service('payments', 'payments', 'Card payments and refunds', {
    ...database('payments'),
    API_BASE_URL: address('api', 8080),
    CACHE_TTL: [['5s', '5m', '1m'], { type: 'duration' }],
    CURRENCIES: ['["EUR","USD"]', { type: 'json' }],
    DB_POOL_SIZE: [['4', '16', '32'], { type: 'number', comment: 'For each instance. The database allows 400 in total' }],
    FRAUD_CHECK: [['false', 'true', 'false'], { type: 'boolean' }],
    HTTP_PROXY: [['', 'http://egress.internal:3128', 'http://egress.internal:3128']],
    JWT_SIGNING_KEY: [['jwt-dev', 'jwt-reused', 'jwt-reused'].map(unreal), { secret: true, comment: 'Rotate every 90 days' }],
    LEGACY_GATEWAY: [[null, null, 'https://gateway.acme.test']],
    REGION: ['eu-central-1'],
    RETRY_LIMIT: [['1', '5', '3'], { type: 'number' }],
    STRIPE_KEY: secret('stripe'),
    TLS_CERTIFICATE: [
      stages.map((stage) => `-----BEGIN CERTIFICATE-----\n${unreal(stage)}\n-----END CERTIFICATE-----`),
      { secret: true },
    ],
  }),
  ...service('identity', 'platform', 'Accounts and sign-in', {
    ...database('identity'),
    ISSUER_URL: address('login', 8081),
    SESSION_KEY: secret('session'),
    SESSION_TTL: [['30d', '12h', '12h'], { type: 'duration' }],
  }),
  ...service('ledger', 'payments', 'Bookkeeping', {
    ...database('ledger'),
    BATCH_SIZE: [['10', '500', '500'], { type: 'number' }],
    CLOSING_SCHEDULE: ['0 2 * * *', { comment: 'In UTC' }],
  }),
  ...service('search', 'shop', 'Product search', {
    FIELD_WEIGHTS: ['{"title":3,"brand":2,"text":1}', { type: 'json' }],
    INDEX_KEY: secret('index'),
    INDEX_URL: address('index', 9200),
  }),
  ...service('web', 'shop', 'The storefront', {
    BANNER: ['Free delivery from 50 €'],
    CDN_URL: address('cdn', 3000),
    COOKIE_KEY: secret('cookie'),
    MAINTENANCE: ['false', { type: 'boolean' }],
  }),
  store('de/berlin', 'EUR', 'Europe/Berlin'),
  store('de/hamburg', 'EUR', 'Europe/Berlin'),
  store('uk/london', 'GBP', 'Europe/London'),
  store('us/chicago', 'USD', 'America/Chicago'),
  store('us/seattle', 'USD', 'America/Los_Angeles'),
];

const set = (variables: Updates, ...changed: readonly string[]): Operation[] =>
  changed.map((stage) => ({ kind: 'set', environment: `payments/${stage}`, variables }));

/** The writes after the creation, by their reasons. */
export const exampleHistory: Readonly<Record<string, readonly Operation[]>> = {
  'Accept pounds sterling': set({ CURRENCIES: '["EUR","USD","GBP"]' }, ...stages),
  'Ride out short outages of the bank': set({ CACHE_TTL: '5m', RETRY_LIMIT: '5' }, 'prod'),
  'Retire the old gateway': [{ kind: 'unset', environment: 'payments/prod', names: ['LEGACY_GATEWAY'] }],
  'Turn on the fraud check': set({ FRAUD_CHECK: 'true' }, 'prod'),
  'Prepare for the holiday load': set({ DB_POOL_SIZE: '64' }, 'prod'),
  'Rotate the database password': set({ DB_PASSWORD: { value: unreal('7fQ2'), secret: true } }, 'prod'),
  'Try the next fraud model': set({ FRAUD_MODEL: 'v4-preview' }, 'dev', 'staging'),
  'Make the refund window configurable': set({ REFUND_WINDOW: { value: '14d', type: 'duration' } }, 'dev'),
};

/** No documented first step writes to this environment, and it has no placement. */
export const protectedExample = 'ledger/prod';

/** The open request of the example. */
export const exampleRequest: { readonly reason: string; readonly variables: Updates } = {
  reason: 'Close the books after the nightly export',
  variables: { BATCH_SIZE: '2000', CLOSING_SCHEDULE: '30 3 * * *', EXPORT_KEY: { value: unreal('export'), secret: true } },
};
