import { shellWord } from '@env-cli/support';
import { Download } from 'lucide-react';
import type { ReactNode } from 'react';

import { NewTokenButton } from '../access/token-dialog.tsx';
import type { Shown } from '../api/environments.ts';
import { loginState } from '../api/login.ts';
import { commandOf, namespace } from '../base/place.ts';
import { Button } from '../controls/button.tsx';
import { Command } from '../controls/command.tsx';
import { openDialog } from '../controls/dialog.tsx';
import { Section } from '../controls/page.tsx';
import { DownloadDialog } from './download-dialog.tsx';

/** Commands and code that read an environment. */
export function Usage({ name, seen }: { readonly name: string; readonly seen: Shown | undefined }): ReactNode {
  const { mode, tls, endpoint = 'localhost:7371' } = loginState.get()!;
  const isDefault = namespace === 'default';
  const url = shellWord(`${location.origin}/v1/environments/${name}?format=dotenv${isDefault ? '' : `&namespace=${namespace}`}`);
  const options = [!isDefault && `namespace: '${namespace}'`, tls && `tls: { caFile: 'ca.pem' }, credentials: 'auto'`].filter(
    Boolean,
  );
  const program = [
    `import { connect } from '@env-cli/client';\n`,
    `const client = await connect(${JSON.stringify(endpoint)}${options.length === 0 ? '' : `, { ${options.join(', ')} }`});`,
    `const live = client.live('${name}');`,
    'await live.ready;',
    'live.current; // always the newest values',
  ];
  return (
    <div className="column">
      <Section title="Run a program with these variables">
        <Command>{`${commandOf('run', name)} -- npm start`}</Command>
      </Section>
      <Section title="Restart it after each change">
        <Command>{`${commandOf('run', name, '--watch')} -- npm start`}</Command>
      </Section>
      <Section title="Run it in CI or on a server" action={<NewTokenButton scope={name} />}>
        <p className="muted">A program without a login needs a token with a role for this environment.</p>
      </Section>
      <Section
        title="Write a file"
        action={
          seen && (
            <Button icon={Download} onClick={() => openDialog(<DownloadDialog seen={seen} />)}>
              Download
            </Button>
          )
        }
      >
        <Command>{commandOf('agent', name, '--once', '--file', '.env')}</Command>
      </Section>
      <Section title="Follow changes in TypeScript">
        <Command>{program.join('\n')}</Command>
      </Section>
      {mode !== 'local' && (
        <Section title="Read over HTTP">
          <Command>
            {tls ? `echo "Authorization: Bearer $ENV_CLI_TOKEN" | curl -f -H @- ${url}` : `curl -f -H 'X-Env-Cli: true' ${url}`}
          </Command>
        </Section>
      )}
    </div>
  );
}
