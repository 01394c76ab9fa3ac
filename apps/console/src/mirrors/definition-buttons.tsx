import { type Mirror, WithdrawalPolicy } from '@env-cli/wire/messages';
import { Pencil, Trash2 } from 'lucide-react';
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { queries } from '../api/queries.ts';
import { namespace } from '../base/place.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Checkbox } from '../controls/fields.tsx';
import { announce } from '../controls/notice.tsx';
import { MirrorDialog } from './mirror-dialog.tsx';
import { selectionOf } from './mirror-state.ts';

export function DefinitionButtons({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const blocked = useMissingRight()('mirror', `${mirror.prefix}*`);
  return (
    <>
      <Button icon={Pencil} blocked={blocked} onClick={() => openDialog(<MirrorDialog current={mirror} />)}>
        Change
      </Button>
      <Button icon={Trash2} blocked={blocked} onClick={() => openDialog(<DeleteDialog mirror={mirror} />)}>
        Delete
      </Button>
    </>
  );
}

function DeleteDialog({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const { name } = mirror;
  const [, navigate] = useLocation();
  const leaves = mirror.withdrawal === WithdrawalPolicy.LEAVE;
  return (
    <Dialog
      title={`Delete the mirror ${name}`}
      action="Delete mirror"
      isDangerous
      onSubmit={async (form) => {
        await api.mirrors.delete({ namespace, name, abandon: form('abandon') !== '' });
        navigate('/mirrors');
        announce(`The mirror ${name} was deleted.`);
        await queries.invalidateQueries({ queryKey: ['mirrors'], exact: true });
      }}
    >
      <p>
        The data of {selectionOf(mirror)} {leaves ? 'stays' : 'is deleted'} at the target. The environments do not change.
      </p>
      <Checkbox
        name="abandon"
        label={leaves ? 'Do not call the target' : 'Leave the data at the target'}
        hint="Choose this if the target no longer exists."
      />
    </Dialog>
  );
}
