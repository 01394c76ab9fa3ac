import { CircleCheck, X } from 'lucide-react';
import { type ReactNode, useEffect, useState } from 'react';
import { useLocation } from 'wouter';

import { useEnvironments } from '../api/environments.ts';
import { Button } from '../controls/button.tsx';
import { Deliveries } from '../mirrors/deliveries.tsx';

/** Confirms a write, and shows how it reaches the mirrors. It ends on another screen. */
export function Receipt({ names, onClose }: { readonly names: readonly string[]; readonly onClose: () => void }): ReactNode {
  const { data = [] } = useEnvironments(names);
  const [route] = useLocation();
  const [firstRoute] = useState(route);
  useEffect(() => {
    if (route !== firstRoute) onClose();
  }, [route, firstRoute, onClose]);
  return (
    <aside className="receipt stack tight" aria-label="Last save" aria-live="polite">
      <div className="line">
        <CircleCheck />
        <strong className="grow" role="alert">
          Saved {names.join(', ')}
        </strong>
        <Button look="quiet" icon={X} label="Close" onClick={onClose} />
      </div>
      {data.map((each) => (
        <Deliveries key={each.name} environment={each} isNamed={names.length > 1} />
      ))}
    </aside>
  );
}
