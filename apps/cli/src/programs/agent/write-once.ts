import type { EnvCliError, LiveStatus } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import type { AgentConnection } from '../../consuming/agent-router.ts';
import { requireRecent } from '../../consuming/cache-options.ts';
import { withdrawalOf } from '../../consuming/served.ts';
import { requireRevealed } from '../../formats/require-revealed.ts';
import type { Invocation } from '../../invocation.ts';
import { noteIfFrozen } from '../../output/frozen-notices.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import type { AgentOptions } from './agent-options.ts';
import { environmentsOf } from './file-options.ts';
import { FileRemover } from './file-remover.ts';
import { describeRemoval, originsOf, type OutputFile } from './output-file.ts';

/** `env-cli agent --once`. Writes no file unless the content of all files is known. */
export async function writeOnce(
  invocation: Invocation,
  { router, client }: AgentConnection,
  options: AgentOptions,
  files: readonly OutputFile[],
): Promise<void> {
  const print = (line: string): Promise<void> => printMessage(invocation.io, oneLine(line));
  const remover = await FileRemover.open(client, options);
  const environments = options.environments.map((name) =>
    router.live(name, { ...options.live, continues: originsOf(files, name) }),
  );
  const filesOf = (name: string): OutputFile[] => files.filter((file) => environmentsOf(file.options).includes(name));
  const lines: string[] = [];
  const statuses = new Map<string, LiveStatus>();
  for (const live of environments) {
    const withdrawal = await live.ready.then(
      () => null,
      (error: EnvCliError) => withdrawalOf(error),
    );
    statuses.set(live.name, live.status);
    await live.close();
    if (withdrawal === null) continue;
    for (const file of filesOf(live.name)) {
      const removal = await remover.remove(file, withdrawal, live.status.cache);
      if (removal !== 'absent') lines.push(describeRemoval(file.options, removal));
    }
  }
  for (const line of lines) await print(line);
  const values = new Map<string, readonly RevealedVariable[]>();
  for (const { name, ready } of environments) {
    invocation.attempt = { environment: name };
    values.set(name, requireRevealed(name, (await ready).environment.variables));
    requireRecent(name, statuses.get(name)!, options.ageMsMax);
  }
  const pending = files.map(async (file) => ({ file, ...(await file.contentFrom(values, options.codeVariables)) }));
  // One failure must not interrupt the removal of another file.
  await Promise.allSettled(pending);
  for (const { file, text, warnings } of await Promise.all(pending)) {
    const own = environments.filter(({ name }) => environmentsOf(file.options).includes(name));
    const origins = Object.fromEntries(own.map(({ name, origin }) => [name, origin]));
    // A failure of a later file must not hide the name of a copy.
    for (const warning of [...(await file.replace(text, origins, () => remover.isExport(file))), ...warnings])
      await print(`${file.options.path}: ${warning}`);
  }
  for (const { name, status, environment } of environments) {
    await noteIfFrozen(invocation.io, environment);
    const problems = [statuses.get(name)!.problem?.message, status.cache?.problem].flatMap((each) => each ?? []);
    await print(
      `Wrote revision ${status.revision} of ${name} from the ${status.source}${problems.map((each) => `; ${each.replace(/\.$/, '')}`).join('')}.`,
    );
  }
}
