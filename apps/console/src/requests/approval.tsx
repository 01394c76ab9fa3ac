import { type ComponentProps, type ReactNode, useState } from 'react';

import { useIdentity } from '../api/identity.ts';
import { requestAction, useEmergencyAllowed, useProtections } from '../api/protections.ts';
import { needsRequest } from '../api/request-rules.ts';
import type { Write } from '../api/write.ts';
import { Checkbox, Input } from '../controls/fields.tsx';
import { Callout } from '../controls/states.tsx';

const emergencyAction = 'Write without approval';

/** How a write passes the protections of its environments. */
interface Approval extends Required<Pick<Write, 'isRequest' | 'isEmergency'>> {
  /** The title of the button, given the one without a protection. */
  readonly action: (usual: string) => string;
  /** The field for the reason. A user who may make an emergency write can choose it there. */
  readonly reasonField: (input?: Partial<ComponentProps<typeof Input>>) => ReactNode;
  readonly endEmergency: () => void;
}

/** Returns the approval of a write to some of these environments. It defaults to all of them. */
export function useApproval(names: readonly string[]): (written?: readonly string[]) => Approval {
  const [protections, { principal }] = [useProtections(names), useIdentity().data!];
  const guarded = names.filter((name) => needsRequest(protections, principal, [name]));
  const allowed = useEmergencyAllowed(guarded);
  // The choice never covers an environment that was added after it.
  const [chosen, choose] = useState<readonly string[]>([]);
  return (written = names) => {
    const passed = written.filter((name) => guarded.includes(name));
    const isOffered = passed.length > 0 && passed.every((name) => allowed.includes(name));
    const isEmergency = isOffered && guarded.every((name) => chosen.includes(name));
    const isRequest = passed.length > 0 && !isEmergency;
    return {
      isRequest,
      isEmergency,
      action: (usual) => (isEmergency ? emergencyAction : isRequest ? requestAction : usual),
      endEmergency: () => choose([]),
      reasonField: (input) => (
        <>
          <Input
            label="Reason"
            name="reason"
            {...input}
            {...(isEmergency && { required: true, pattern: '.*\\S.*', placeholder: 'Why this cannot wait' })}
          />
          {isOffered && (
            <Checkbox label="Emergency write" checked={isEmergency} onChange={() => choose(isEmergency ? [] : guarded)} />
          )}
          {isEmergency && (
            <Callout tone="warn">
              This changes {passed.join(', ')} at once, and raises an alarm. The history shows your name and your reason.
            </Callout>
          )}
        </>
      ),
    };
  };
}
