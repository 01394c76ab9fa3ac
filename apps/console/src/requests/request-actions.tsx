import { type ChangeRequestsShowResponse, RequestState } from '@env-cli/wire/messages';
import { useMutation } from '@tanstack/react-query';
import { Check } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { queries } from '../api/queries.ts';
import { capitalized } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Input } from '../controls/fields.tsx';
import { Failure } from '../controls/states.tsx';

const reread = (): Promise<void> => queries.invalidateQueries({ queryKey: ['request'] });

/** The buttons of an open request. */
export function RequestActions({ review }: { readonly review: ChangeRequestsShowResponse }): ReactNode {
  const { nonce, notApprovable, canClose } = review;
  const { number, state } = review.request!;
  // The nonce is that of the review on screen, never that of a later read.
  const approval = useMutation({ mutationFn: () => api.requests.approve({ number, nonce }), onSettled: reread });
  const isWaiting = state === RequestState.WAITING;
  const obstacle = isWaiting && notApprovable !== '' ? capitalized(notApprovable) : null;
  return (
    <div className="section">
      <Failure error={approval.error} />
      {obstacle && <p className="muted">{obstacle}</p>}
      <div className="line decision">
        {isWaiting && (
          <Button
            look="filled"
            icon={Check}
            blocked={approval.isPending ? 'The call is running.' : obstacle}
            onClick={() => approval.mutate()}
          >
            Approve
          </Button>
        )}
        <Button
          blocked={canClose ? null : 'Only the author, an approver or an administrator can close the request.'}
          onClick={() => openDialog(<CloseDialog number={number} />)}
        >
          Close request
        </Button>
      </div>
    </div>
  );
}

function CloseDialog({ number }: { readonly number: bigint }): ReactNode {
  return (
    <Dialog
      title={`Close request ${number}?`}
      action="Close request"
      isDangerous
      onSubmit={async (fields) => {
        await api.requests.close({ number, reason: fields('reason') });
        await reread();
      }}
    >
      <p>Nothing is written, and the request loses its values. You cannot open it again.</p>
      <Input label="Reason" name="reason" placeholder="Shown to the author" />
    </Dialog>
  );
}
