import { expect, test } from '@jest/globals';

import { looksLikeSecret } from './secret-likeness.ts';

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
