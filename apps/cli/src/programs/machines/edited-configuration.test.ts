import { expect, test } from '@jest/globals';
import { parse } from 'smol-toml';

import { withOptions } from './edited-configuration.ts';

test('an edit of a configuration keeps comments, and options of the same name in other sections', () => {
  const text = '# Ours.\n[server]\nlisten = "a:1"\nbootstrap = true\n\n[http]\nlisten = "a:2"\n';
  const changes = {
    'http.listen': 'b:2',
    'server.bootstrap': null,
    'server.join': true,
    'location.region': 'eu',
    'location.zone': null,
  };
  expect(withOptions(text, changes)).toBe(
    '# Ours.\n[server]\njoin = true\nlisten = "a:1"\n\n[http]\nlisten = "b:2"\n\n[location]\nregion = "eu"\n',
  );
});

test.each(['[server]\nmembers = [\n  "1=a:1",\n]\nmember_id = 1\n', 'server.members = ["1=a:1"]\nserver.member_id = 1\n'])(
  'an option in another form of TOML is replaced: %j',
  (text) => {
    expect(parse(withOptions(text, { 'server.members': ['2=b:1'] }))).toEqual({ server: { members: ['2=b:1'], member_id: 1 } });
  },
);
