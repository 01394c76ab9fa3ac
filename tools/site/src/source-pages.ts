/** Pages for the source files and folders that the manual links to. With them, no link depends on where the repository is hosted. */
import { extname } from 'node:path';

import { filesIn, isFolder, read } from './repository.ts';

/** The examples that readers copy. Colours for the many linked tests would only make the build slower. */
const languages = new Set(['hcl', 'java', 'sh', 'toml', 'xml', 'yaml']);

/** Colours make a page about ten times as large, so longer files are shown as plain text. */
const colouredLengthMax = 12_000;

export function sourcePage(path: string): string {
  const settings = '---\nsearch: false\naside: false\nprev: false\nnext: false\n---';
  return `${settings}\n\n# ${path}\n\n${isFolder(path) ? listOf(path) : codeOf(path)}\n`;
}

function listOf(folder: string): string {
  return filesIn(folder)
    .map((path) => `- [\`${path.slice(folder.length + 1)}\`](/${encodeURI(path)})`)
    .join('\n');
}

function codeOf(path: string): string {
  const text = read(path);
  if (text.includes('\0')) return 'This is a binary file. You can find it in the repository.';
  const extension = extname(path).slice(1);
  const language = languages.has(extension) && text.length <= colouredLengthMax ? extension : 'text';
  const fence = '`'.repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map((run) => run.length)) + 1);
  return `${fence}${language}\n${text.trimEnd()}\n${fence}`;
}
