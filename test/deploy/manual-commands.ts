import { writeFileSync } from 'node:fs';

import { OwnPackage } from '../../apps/cli/src/verbs/cluster/init/own-package.ts';
import type { Lab } from './machines/lab.ts';

/** The commands in the code blocks of a part of the manual. */
export function commandsIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(/```\w*\n(.*?)```/gs)].map(([, block]) => block!.replaceAll('\\\n', ''));
  return blocks.flatMap((block) => block.trim().split(/\n|&&|;/));
}

/** Packs this build, and returns the commands with that file in the place of the Git URL. */
export async function withOwnPackage(lab: Lab, commands: readonly string[]): Promise<readonly string[]> {
  writeFileSync(lab.path('package.json'), '{}');
  // The same files as from a Git URL or `npm run pack`, which would write to `dist` while test/readme/package.test.ts does.
  new OwnPackage().copyTo(lab.path('package'));
  await lab.sh('tar -c package | gzip -1 > env-cli.tgz');
  return commands.map((line) => line.replace(/git\+\S+/, '--no-audit ./env-cli.tgz'));
}
