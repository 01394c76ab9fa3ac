import { expect, test } from '@jest/globals';

import { looksLikeSecret, proposesSecret } from './secret-likeness.ts';

const random = 'q7Zk'.repeat(6);

test.each([
  ...[
    'STRIPE_KEY',
    'DB_PASSWORD',
    'PGPASSWORD',
    'SECRET_KEY_BASE',
    'spring.datasource.password',
    'apiKey',
    'GH_TOKEN_2',
    'DB_PWD',
    'RABBITMQ_ERLANG_COOKIE',
    'ENCRYPTIONKEY',
    'SITE_ACCESS_KEY',
    'SITE_PASSWORD',
    'ADMIN_PASSCODE',
    'DB_CREDS',
  ].map((name) => [name, 'hunter2']),
  ['DATABASE_URL', 'postgres://shop:hunter2@db/shop'],
  ['CACHE', 'redis://:hunter2@cache'],
  ['CONNECTION', 'Server=db;Password=hunter2'],
  ['TLS', '-----BEGIN EC PRIVATE KEY-----\nx'],
  ['PAYMENTS', `sk_live_${random}`],
  ['REPOSITORY', `ghp_${random}`],
  ['SESSION', 'eyJhbGci.eyJzdWIi.c2ln'],
])('%s=%s looks like a secret', (name, value) => {
  expect(looksLikeSecret(name, value)).toBe(true);
});

test.each([
  ['PORT', '8080'],
  ['DATABASE_URL', 'postgres://shop@db:5432/shop'],
  ['TOKEN_URL', 'https://login.example/token'],
  ['KEY_FILE', 'tls.key'],
  ['AWS_ACCESS_KEY_ID', random],
  ['NEXT_PUBLIC_MAP_KEY', random],
  ['MAX_TOKENS', '4096'],
  ['GOOGLE_APPLICATION_CREDENTIALS', '/etc/shop/account.json'],
  ['RESET_PASSWORD', 'true'],
  ['DB_PASSWORD', ''],
  ['MONKEY', 'george'],
  ['PWD', '/home'],
])('%s=%s does not look like a secret', (name, value) => {
  expect(looksLikeSecret(name, value)).toBe(false);
});

test.each([
  'PORT=3000',
  'TZ=Europe/Berlin',
  'LOG_LEVEL=info',
  'EMPTY=',
  'CACHE_TTL=25d',
  'AWS_REGION=eu-west-1',
  'API_URL=https://api.example.com/v2',
  'REDIS_HOST=10.0.0.12',
  'AUTH_ENABLED=true',
  'APP_NAME=Bücher Shop',
  'APP_NAME=Bu\u0308cher',
  'CITY=Нижний Новгород',
  'TITLE=東京のショップ',
  'MAIL_FROM=Shop <shop@example.com>',
  'MAIL_FROM="Der Bücher Shop" <no-reply+shop@mail1.example.com>',
  'ADMINS=ann1@example.com, bo@example.com, cy@example.com; di@example.com',
  'URL=postgres://${DB_HOST}/shop',
  'AllowedHosts=*',
  'BasePath=/',
  'Auth__QueueLimit=0',
  'Jwt__AccessTokenMinutes=45',
  'Storage=s3',
  'MaxUploadBytes=10485760',
  'DB_HOST=db1',
  'CHARSET=utf8mb4',
  'JWT_ALGORITHM=HS256',
  'pullPolicy=IfNotPresent',
  'REDIS_PASSWORD=null',
])('an import proposes no secret mark for %s', (line) => {
  expect(proposesSecret(line.split('=')[0]!, line.slice(line.indexOf('=') + 1))).toBe(false);
});

test.each([
  'DB_PASSWORD=123',
  'API_KEY=',
  'SENTRY_DSN=https://sentry.example.com/1',
  'PIN=1234',
  'DB=postgres://shop:hunter@db/shop',
  'MAILGUN=3ax6xnjp29jd6fds4gc373sgvjxteol0',
  'HOOK=https://example.com/hooks/T0B8a9Xq2LmN',
  'ID=1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed',
  'ACCOUNT=123456789012',
  'OTHER=Tr0ub4dor&3',
  'REDIS_CACHE_PASSWORD=redis',
  'PRIMARY_DB_PASSWORD=correct-horse-battery',
  'SITE_PASSWORD=Summer-2024',
  'DBPASS=swordfish',
  'MYSQL_URL=root:changeme@db:3306/shop',
  'RECOVERY_PHRASE=lamp',
  'SMTP_PASSWORD=shop@example.com',
  'SMTP=shop:changeme@mail.example.com',
  'INBOX=3ax6xnjp29jd6fds@in.example.com',
  'OTHER=Grüße2024!',
  'RECOVERY=lamp river stone paper',
  'Jwt__SigningKey=otter-7731-river',
  'ADMIN_PASSCODE=48213',
  'DB_LOGIN=shop:otter',
  'Smtp__Pwd=Mail123',
  'DB_PASSWORT=geheim',
  'vault.app-role.secret-id=role-otter',
  'BUNDLE_GITHUB__COM=deploy:otter',
  'DB_PASSWORD_SOURCE=otter',
  'DB_PASSWORD=${PASSWORD:otter}',
  'ApiKeys__Partner=otter',
  'OPTIONS=--port 80 --password otter',
  'extraEnv=[{"name":"DB_PASSWORD","value":"otter"}]',
])('an import proposes a secret mark for %s', (line) => {
  expect(proposesSecret(line.split('=')[0]!, line.slice(line.indexOf('=') + 1))).toBe(true);
});

test.each([
  ['extraEnv__0__name', 'extraEnv__0__value'],
  ['environment__2__Name', 'environment__2__Value'],
  ['vars.0.key', 'vars.0.value'],
  ['0__ParameterKey', '0__ParameterValue'],
])('in a list of names and values, %s decides about %s, and stays plain itself', (nameField, valueField) => {
  for (const rule of [looksLikeSecret, proposesSecret]) {
    const marksWith = (name: string): boolean[] => {
      const item = { [nameField]: name, [valueField]: 'otter-river' };
      return Object.entries(item).map(([field, value]) => rule(field, value, (other) => item[other]));
    };
    expect([marksWith('DB_PASSWORD'), marksWith('LOG_LEVEL')]).toEqual([
      [false, true],
      [false, false],
    ]);
  }
});
