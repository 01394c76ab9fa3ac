import { Eye, EyeOff } from 'lucide-react';
import type { ReactNode } from 'react';

import { Button } from '../controls/button.tsx';
import { showFailure } from '../controls/dialog.tsx';

interface RevealButtonProps {
  readonly name: string;
  readonly isRevealed: boolean;
  readonly blocked: string | null;
  readonly onReveal: () => Promise<void>;
  readonly onHide: () => void;
}

export function RevealButton({ name, isRevealed, blocked, onReveal, onHide }: RevealButtonProps): ReactNode {
  const reveal = (): void => void onReveal().catch((error: unknown) => showFailure(`Cannot reveal ${name}`, error));
  const title = isRevealed ? 'Hide' : 'Reveal';
  return (
    <Button
      look="quiet"
      icon={isRevealed ? EyeOff : Eye}
      label={`${title} ${name}`}
      blocked={blocked}
      onClick={isRevealed ? onHide : reveal}
    >
      {title}
    </Button>
  );
}
