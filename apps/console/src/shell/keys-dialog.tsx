import type { ReactNode } from 'react';

import { Dialog } from '../controls/dialog.tsx';
import { Facts } from '../controls/labels.tsx';

const groups = {
  Everywhere: {
    'Go to a name, or search': 'Ctrl K',
    Filter: '/',
    'Import pasted lines': 'Ctrl V',
    'Review changes': 'Ctrl S',
    'Save changes': 'Ctrl Enter',
    'Cancel or close': 'Esc',
    'This list': '?',
  },
  'In a cell': {
    Move: 'Arrows',
    'Edit, and confirm': 'Enter',
    'Line break in a value': 'Shift Enter',
    Reveal: 'R',
    Copy: 'C',
    'Paste a value': 'Ctrl V',
    Details: 'D',
    History: 'H',
    Explain: 'E',
    Uses: 'W',
    Undo: 'U',
    Delete: 'Delete',
    Menu: 'M',
  },
};

export function KeysDialog(): ReactNode {
  return (
    <Dialog title="Keys">
      <div className="pair keys">
        {Object.entries(groups).map(([title, keys]) => (
          <div key={title} className="stack tight">
            <h3>{title}</h3>
            <Facts
              facts={Object.fromEntries(Object.entries(keys).map(([effect, key]) => [effect, <kbd key={key}>{key}</kbd>]))}
            />
          </div>
        ))}
      </div>
      <small>On a Mac, Command works as Ctrl.</small>
    </Dialog>
  );
}
