import type { Operation, Schema } from '@env-cli/client';

import { address, service, unreal } from './example-data.ts';

const base = 'checkout/base';

export const exampleSchema: Schema = {
  name: 'example-checkout',
  scope: 'checkout/',
  partial: [base],
  variables: {
    DB_HOST: { required: true, local: true },
    DB_PASSWORD: { required: true, secret: true, maxAgeMs: 90 * 86_400_000 },
    DB_POOL_SIZE: { type: 'number', min: '1', max: '100', description: 'For each instance' },
    LOG_LEVEL: { required: true, enum: ['debug', 'info', 'warn', 'error'] },
    PAYMENTS_URL: { required: true, local: true, type: 'url' },
  },
};

const children = service('checkout', 'shop', 'Carts and orders', {
  CART_TTL: [['1h', null, null], { type: 'duration' }],
  DB_HOST: [[null, 'db.staging.internal', 'db.internal']],
  DB_PASSWORD: [[null, unreal('checkout-staging'), unreal('checkout-prod')], { secret: true }],
  DB_POOL_SIZE: [[null, null, '32'], { type: 'number' }],
  LOG_LEVEL: [['debug', null, 'warn']],
  ONE_CLICK: [['true', 'true', null], { type: 'boolean' }],
  OTEL_SERVICE_NAME: [[]],
  PAYMENTS_URL: address('api', 8080),
});

/** The writes within the scope of the schema, by their reasons. */
export const linkedHistory: Readonly<Record<string, readonly Operation[]>> = {
  'Load the example data': [
    {
      kind: 'create',
      environment: base,
      labels: { team: 'shop' },
      description: 'The values that all stages inherit',
      variables: {
        CART_TTL: { value: '7d', type: 'duration' },
        DB_HOST: 'localhost',
        DB_PASSWORD: { value: unreal('checkout'), secret: true },
        DB_POOL_SIZE: { value: '8', type: 'number' },
        DB_URL: { template: 'postgres://checkout:${DB_PASSWORD|url}@${DB_HOST}/orders' },
        LOG_LEVEL: 'info',
        OTEL_SERVICE_NAME: 'checkout',
        QUEUE: { template: '${OTEL_SERVICE_NAME}.orders' },
      },
    },
    { kind: 'link-grants', environment: base, give: [{ scope: exampleSchema.scope }] },
    ...children,
    ...children.map(({ environment }): Operation => ({ kind: 'set-parents', environment, parents: [base] })),
  ],
  'Keep carts for a month': [{ kind: 'set', environment: base, variables: { CART_TTL: '30d' } }],
};
