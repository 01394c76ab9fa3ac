import { copyFileSync, writeFileSync } from 'node:fs';

import { packedFile } from '../../support/packed.ts';
import type { Lab } from './machines/lab.ts';

/** The commands in the code blocks of a part of the manual. */
export function commandsIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(/```\w*\n(.*?)```/gs)].map(([, block]) => block!.replaceAll('\\\n', ''));
  return blocks.flatMap((block) => block.trim().split(/\n|&&|;/));
}

/** Returns the commands with the package file in the place of the Git URL. */
export async function withOwnPackage(lab: Lab, commands: readonly string[]): Promise<readonly string[]> {
  writeFileSync(lab.path('package.json'), '{}');
  copyFileSync(await packedFile('full'), lab.path('env-cli.tgz'));
  return commands.map((line) => line.replace(/git\+\S+/, '--no-audit ./env-cli.tgz'));
}
