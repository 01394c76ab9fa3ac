import { shellWord } from '@env-cli/support';
import type { ReactNode } from 'react';

import { loginState } from '../api/login.ts';
import { commandOf, namespace } from '../base/place.ts';
import { Command } from '../controls/command.tsx';
import { Section } from '../controls/page.tsx';

/** Commands and code that read an environment. */
export function Usage({ name }: { readonly name: string }): ReactNode {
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
