import { Code, ConnectError } from '@connectrpc/connect';
import { ErrorInfoSchema } from '@env-cli/wire/messages';
import { create, toBinary } from '@bufbuild/protobuf';
import { expect, test } from '@jest/globals';

import { problemOf } from '../../apps/console/src/api/problem.ts';

function refusal(reason: string, message: string): ConnectError {
  const error = new ConnectError(message, Code.InvalidArgument);
  error.details.push({ type: ErrorInfoSchema.typeName, value: toBinary(ErrorInfoSchema, create(ErrorInfoSchema, { reason })) });
  return error;
}

test.each([
  ['INVALID_FIELD', 'names[0]: must be lower case', 'Name: must be lower case'],
  ['INVALID_FIELD', 'edits[0].grant.subject: is empty', 'Subject: is empty'],
  ['INVALID_FIELD', 'operations[0].labels["a.b"]: is too long', 'Labels: is too long'],
  ['TOO_LARGE', 'the size of operations[1].variables[2].value exceeds 5', 'the size of value exceeds 5'],
  ['OTHER', 'this member has no master key. Set --master-key-file as on the others', 'this member has no master key.'],
  ['OTHER', 'it is away. Use the consistency eventual (--consistency eventual)', 'it is away. Use the consistency eventual'],
  ['SCHEMA_VIOLATION', 'HOSTS must match a[0]', 'HOSTS must match a[0]'],
])('the console shows the refusal %s "%s" without a path or an option', (reason, sent, shown) => {
  expect(problemOf(refusal(reason, sent)).message).toBe(shown);
});
