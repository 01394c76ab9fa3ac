import { describe, expect, test } from '@jest/globals';

import { fileDefinition, fileTargetOf } from './file-target.ts';

describe('the target of a mirror to files', () => {
  test('a definition contains the directory and the format', () => {
    const definition = fileDefinition('/srv//envs/./a/', 'json');
    expect(definition).toMatchObject({ provider: 'file', targetKey: 'file/srv/envs/a', layout: 'blob' });
    expect(fileTargetOf(definition)).toEqual({ directory: '/srv/envs/a', format: 'json' });
  });

  test('the default format is dotenv', () => {
    expect(fileTargetOf({ options: [{ key: 'directory', value: '/srv' }], layout: 'blob' }).format).toBe('dotenv');
  });

  test.each([
    ['no directory', [], 'blob', 'directory'],
    ['a relative directory', [{ key: 'directory', value: 'envs' }], 'blob', 'not absolute'],
    ['the root', [{ key: 'directory', value: '/srv/..' }], 'blob', 'root'],
    ['a zero byte', [{ key: 'directory', value: '/srv\0' }], 'blob', 'zero byte'],
    [
      'an unknown format',
      [
        { key: 'directory', value: '/srv' },
        { key: 'format', value: 'yaml' },
      ],
      'blob',
      'yaml',
    ],
    ['an unknown option', [{ key: 'mode', value: '0644' }], 'blob', 'no option mode'],
    ['a layout that files do not support', [{ key: 'directory', value: '/srv' }], 'per-variable', 'blob'],
  ] as const)('the directory %s is refused', (_why, options, layout, words) => {
    expect(() => fileTargetOf({ options, layout })).toThrow(words);
  });
});
