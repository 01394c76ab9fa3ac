import { type Mirror, WithdrawalPolicy } from '@env-cli/wire/messages';
import { Pencil, Trash2, Unlink } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { queries } from '../api/queries.ts';
import { problemOf } from '../api/problem.ts';
import { namespace } from '../base/place.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Select } from '../controls/fields.tsx';
import { announce } from '../controls/notice.tsx';
import { AdoptButton } from './adopt-button.tsx';
import { Forecast } from './forecast.tsx';
import { MirrorDialog } from './mirror-dialog.tsx';
import { selectionOf } from './mirror-state.ts';

/** Time for which the dialog waits for the end of a deletion. */
const deletionWait = { seconds: 3n };

export function DefinitionButtons({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const blocked = useMissingRight()('mirror', `${mirror.prefix}*`);
  return (
    <>
      {!mirror.deleting && (
        <>
          <AdoptButton mirror={mirror} />
          <Button icon={Pencil} blocked={blocked} onClick={() => openDialog(<MirrorDialog current={mirror} />)}>
            Change
          </Button>
        </>
      )}
      <Button
        icon={mirror.deleting ? Unlink : Trash2}
        blocked={blocked}
        onClick={() => openDialog(<DeleteDialog mirror={mirror} />)}
      >
        {mirror.deleting ? 'Leave objects' : 'Delete'}
      </Button>
    </>
  );
}

function DeleteDialog({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const { name } = mirror;
  const [, navigate] = useLocation();
  const leaves = mirror.withdrawal === WithdrawalPolicy.LEAVE;
  // The programs of an adopted store also read the objects that the mirror has added.
  const hasAdopted = mirror.selector.split(/[,= ]/).includes(`mirror/${name}`);
  const [way, setWay] = useState(mirror.deleting ? 'abandon' : hasAdopted ? 'release' : leaves ? 'abandon' : 'withdraw');
  const request = { namespace, name, abandon: way === 'abandon', release: way === 'release' };
  return (
    <Dialog
      title={`Delete the mirror ${name}`}
      action="Delete mirror"
      isDangerous
      onSubmit={async () => {
        await api.mirrors.delete(request);
        const isGone = await awaitDeletion(name);
        navigate('/mirrors');
        announce(`The mirror ${name} ${isGone ? 'was deleted' : 'is not deleted yet. The list shows its state'}.`);
        await queries.invalidateQueries({ queryKey: ['mirrors'], exact: true });
      }}
    >
      <p>The mirror stops delivering {selectionOf(mirror)}. The environments do not change.</p>
      <Select
        label="Its objects"
        name="release"
        value={way}
        onChange={({ target }) => setWay(target.value)}
        choices={[
          ...(leaves || mirror.deleting ? [] : [['withdraw', 'Delete those that it created'] as const]),
          ['release', 'Keep all, and remove the tags of env-cli'],
          ['abandon', 'Keep all, and do not call the target'],
        ]}
      />
      {request.abandon ? (
        <p className="muted">
          The tags of env-cli stay. A later mirror of this cluster, with any name, adopts the objects whose values are equal.
        </p>
      ) : (
        <Forecast change={{ case: 'delete', value: request }} />
      )}
    </Dialog>
  );
}

/** Whether the mirror is known to be gone. */
async function awaitDeletion(name: string): Promise<boolean> {
  try {
    await api.mirrors.wait({ namespace, names: [name], timeout: deletionWait });
    return (await api.mirrors.list({ namespace })).mirrors.every((mirror) => mirror.name !== name);
  } catch (error) {
    return problemOf(error).reason === 'MIRROR_NOT_FOUND';
  }
}
