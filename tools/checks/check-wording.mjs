/**
 * Finds unusual words for which the project has a standard term. Looks at names, comments, messages and documentation.
 * `--count` prints how many each folder has instead.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

const ownFile = 'tools/checks/check-wording.mjs';

/** Each term, with the words that it replaces. A final "s" is found too. */
const refusedWords = {
  peer: ['neighbour'],
  'unverified peer': ['guest'],
  'peer admission': ['door'],
  leader: ['whoever'],
  term: ['reign'],
  bootstrap: ['founding', 'founder'],
  incarnation: ['life', 'lives'],
  request: ['wish', 'wishes'],
  'fake, simulated': ['twin'],
  'mirror worker': ['lane'],
  'retry queue': ['waiting room'],
  'rate limit': ['pace'],
  'space, slots': ['room'],
  'trusted CA': ['believed'],
  fix: ['mend', 'mended'],
  again: ['anew'],
};

const words = new Map(Object.entries(refusedWords).flatMap(([term, refused]) => refused.map((word) => [word, term])));
const pattern = new RegExp(`\\b(?:${[...words.keys()].join('|')})s?\\b`, 'gi');

const patterns = ['*.md', '*.ts', '*.tsx', '*.mjs', '*.js', '*.proto'];
const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '--deduplicate', ...patterns], {
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => file !== ownFile && !/^proto\/(?:google|grpc)\//.test(file) && existsSync(file));

/** Names that clients and data directories rely on: a reason of the API, and quoted names of files. They are never renamed. */
const fixedNames = /backup.no.room|(?<quote>['`])found(?:ing|er)\k<quote>/gi;

const findings = files.flatMap((file) =>
  readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line, index) => {
      // Names are read as words: `mirrorWorker` is "mirror worker".
      const spoken = line
        .replace(fixedNames, '')
        .replace(/(?<=[a-z0-9])(?=[A-Z])/g, ' ')
        .replaceAll('_', ' ');
      return [...spoken.matchAll(pattern)].map(([word]) => ({ file, line: index + 1, word: word.toLowerCase() }));
    }),
);

if (process.argv.includes('--count')) {
  const counts = Object.groupBy(findings, ({ file }) =>
    file
      .split('/')
      .slice(0, file.startsWith('docs') ? 1 : 2)
      .join('/'),
  );
  for (const [folder, found] of Object.entries(counts)) process.stdout.write(`${found.length}\t${folder}\n`);
} else {
  for (const { file, line, word } of findings) {
    process.stderr.write(
      `${file}:${line}: write "${words.get(word) ?? words.get(word.replace(/s$/, ''))}" instead of "${word}"\n`,
    );
  }
}
process.exitCode = findings.length === 0 || process.argv.includes('--count') ? 0 : 1;
