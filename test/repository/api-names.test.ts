import type { DescFile, DescMessage } from '@bufbuild/protobuf';
import { expect, test } from '@jest/globals';

import { apiServices } from '../../apps/server/src/calls/rights/rules.ts';

/** protoc renames the keywords of Go, Java and C++, but not these. Python code could reach such a field only with `getattr`. */
const pythonKeywords = `False None True and as assert async await break class continue def del elif else except finally for from
  global if import in is lambda nonlocal not or pass raise return try while with yield`.split(/\s+/);

const withImports = (file: DescFile): DescFile[] => [file, ...file.dependencies.flatMap(withImports)];
const withNested = (message: DescMessage): DescMessage[] => [message, ...message.nestedMessages.flatMap(withNested)];

test('no message, field or method of the API is named like a keyword of Python', () => {
  const files = new Set(apiServices.flatMap(({ file }) => withImports(file)));
  const messages = [...files].flatMap((file) => file.messages.flatMap(withNested));
  const named = [...messages, ...messages.flatMap(({ fields }) => fields), ...apiServices.flatMap(({ methods }) => methods)];
  expect(named.filter(({ name }) => pythonKeywords.includes(name)).map(String)).toEqual([]);
});
