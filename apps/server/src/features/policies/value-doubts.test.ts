import { expect, test } from '@jest/globals';

import { doubtOf } from './value-doubts.ts';

test.each([
  'localhost:5432',
  'api.example.com:443/v1',
  'a:9092,b:9092',
  'ann:pw@db:5432/shop',
  'C:\\data',
  'https:/a',
  'http://:80',
])('%s is a doubtful URL', (value) => expect(doubtOf({ type: 'url' }, Buffer.from(value))).not.toBeNull());

test.each([
  'jdbc:mysql://db/shop',
  'jdbc:oracle:thin:@db:1521/x',
  'postgresql:///shop',
  'sqlite:///:memory:',
  'pg://ann:pw@db:5432',
  'http://[::1]:80',
  'mailto:ann@example.com',
  'tel:112',
])('%s is a URL without a doubt', (value) => expect(doubtOf({ type: 'url' }, Buffer.from(value))).toBeNull());
