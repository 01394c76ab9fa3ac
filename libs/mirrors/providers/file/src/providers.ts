import { matching, type MirrorProvider, oneOf } from '@env-cli/provider-common';

/** Files in a directory on the machine of the leader. */
export const file = {
  name: 'file',
  flag: '--file <directory>',
  text: 'write files to this directory on the machine of the leader (absolute path)',
  site: { vendor: 'Local', service: 'Files', account: ['directory'] },
  options: [
    {
      key: 'directory',
      property: 'directory',
      flag: '--file <directory>',
      text: 'absolute path of a directory on the machine of the leader',
      default: null,
      argument: 'path',
      ...matching(/./, 'an absolute path'),
    },
    {
      key: 'format',
      property: 'format',
      flag: '--format <format>',
      text: 'format of the files',
      default: 'dotenv',
      canUpdate: true,
      ...oneOf('dotenv', 'json', 'env-file'),
    },
  ],
  store: null,
  describe: ({ directory, format }) => `file:${directory} (${format})`,
  load: async () => (await import('./adapter.ts')).fileAdapter,
} as const satisfies MirrorProvider;
