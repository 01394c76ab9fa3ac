import { expect, test } from '@jest/globals';

import { GrpcJsUnaryCall } from './grpc-js-calls.ts';

const addressOf = (call: object): string => new GrpcJsUnaryCall(call as never, null, () => undefined).clientAddress();

test.each([{}, { call: {} }, { call: { stream: {} } }])('a call of grpc-js with the fields %j breaks an invariant', (call) => {
  expect(() => addressOf(call)).toThrow('grpc-js keeps the HTTP/2 stream');
});

test('a call of grpc-js whose stream has ended has no address', () => {
  expect(addressOf({ call: { stream: { session: undefined } } })).toBe('unknown');
});
