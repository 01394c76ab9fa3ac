import { expect, test } from '@jest/globals';

import { withWaitOption } from './editor.ts';

test.each([
  // command                       with the option to wait
  ['vi', 'vi'],
  ['emacs -nw', 'emacs -nw'],
  ['code', 'code --wait'],
  ['/usr/bin/code -n', '/usr/bin/code -n --wait'],
  ['code --wait', 'code --wait'],
  ['code -w -n', 'code -w -n'],
  ['gvim', 'gvim --nofork'],
  ['gvim -f', 'gvim -f'],
  ['"C:\\VS Code\\Code.cmd"', '"C:\\VS Code\\Code.cmd" --wait'],
  ['/Applications/Sublime\\ Text.app/subl', '/Applications/Sublime\\ Text.app/subl --wait'],
  ['my-code', 'my-code'],
  ['constructor', 'constructor'],
])('an editor that exits immediately gets an option to wait: %s', (command, expected) => {
  expect(withWaitOption(command)).toBe(expected);
});
