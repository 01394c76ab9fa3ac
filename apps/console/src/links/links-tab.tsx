import { Pencil, Plus } from 'lucide-react';
import type { ReactNode } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { Button } from '../controls/button.tsx';
import { openDialog } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Section, Table } from '../controls/page.tsx';
import { LinkGrantDialog, ParentsDialog, RevokeLinkDialog } from './link-dialogs.tsx';
import { Uses } from './uses.tsx';

/** The sources, link grants and dependents of an environment. */
export function LinksTab({ seen }: { readonly seen: Shown }): ReactNode {
  const { name, home, parents, grants } = seen;
  const missing = useMissingRight();
  const noGrant = missing('grant', name) ?? missing('reveal', name);
  const sources = [
    ...parents.map((source, at) => ({ source, link: at === 0 ? 'Parent' : 'Parent, wins over those above' })),
    ...[...seen.variables.values()].flatMap(
      (variable) => variable.template?.sources.map((source) => ({ source, link: `Reference in ${variable.name}` })) ?? [],
    ),
  ];
  return (
    <div className="column">
      <Section
        title="Sources"
        action={
          <Button
            look="small"
            icon={Pencil}
            blocked={missing('write', name) ?? missing('reveal', name)}
            onClick={() => openDialog(<ParentsDialog seen={seen} />)}
          >
            Change parents
          </Button>
        }
      >
        {sources.length === 0 ? (
          <p className="muted">None. With a parent, this environment inherits each variable that it does not set itself.</p>
        ) : (
          <Table
            label="Sources"
            rows={sources}
            columns={{ Environment: ({ source }) => <EnvironmentLink name={source} tab="links" />, Link: ({ link }) => link }}
          />
        )}
      </Section>
      <Section
        title="Link grants"
        action={
          <Button look="small" icon={Plus} blocked={noGrant} onClick={() => openDialog(<LinkGrantDialog seen={seen} />)}>
            Add link grant
          </Button>
        }
      >
        {grants.length === 0 ? (
          <p className="muted">None. Other environments need one to inherit these variables, or to refer to them.</p>
        ) : (
          <Table
            label="Link grants"
            rows={grants}
            keyOf={({ scope }) => scope}
            columns={{
              Dependents: ({ scope }) => (scope === '' ? 'All environments' : <code className="name">{scope}</code>),
              Variables: ({ variables }) => (variables.length === 0 ? 'All' : <p className="mono">{variables.join(', ')}</p>),
              Actions: (grant) => (
                <>
                  <Button
                    look="small"
                    aria-label={`Edit ${grant.scope}`}
                    blocked={noGrant}
                    onClick={() => openDialog(<LinkGrantDialog seen={seen} grant={grant} />)}
                  >
                    Edit
                  </Button>
                  <Button
                    look="small"
                    aria-label={`Revoke ${grant.scope}`}
                    blocked={missing('grant', name)}
                    onClick={() => openDialog(<RevokeLinkDialog seen={seen} grant={grant} />)}
                  >
                    Revoke
                  </Button>
                </>
              ),
            }}
          />
        )}
      </Section>
      <Section title="Uses">
        <Uses name={name} home={home} variable="" />
      </Section>
    </div>
  );
}
