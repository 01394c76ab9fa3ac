/**
 * Runs the conformance suites of all mirror providers, and writes docs/reference/conformance.md. With a file of results from jest as an argument, it runs
 * nothing. A rule that failed or was skipped is an error.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';

const [given] = process.argv.slice(2);
const path = given ?? '.results/conformance.json';
if (given === undefined) {
  mkdirSync('.results', { recursive: true });
  const jest = [
    '--no-memory-protection-keys',
    '--disable-warning=ExperimentalWarning',
    '--conditions=@env-cli/source',
    'tools/tests/test.mjs',
    '--json',
    `--outputFile=${path}`,
  ];
  spawnSync(process.execPath, [...jest, 'libs/mirrors/providers/.*/conformance[.]'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}

/** One result: the provider, the server that it ran against, the rule, and whether it passed. */
const results = JSON.parse(readFileSync(path, 'utf8')).testResults.flatMap(({ assertionResults }) =>
  assertionResults.flatMap(({ ancestorTitles, title, status }) => {
    const suite = ancestorTitles.join(' ');
    const provider = /^the conformance suite with (?<name>[a-z-]+)/.exec(suite)?.groups.name;
    const against = /against (?<server>[^,]+?)(?: with .*)?$/.exec(suite)?.groups.server ?? 'the file system';
    return provider === undefined ? [] : [{ provider, against, title, passed: status === 'passed' }];
  }),
);
const bad = results.filter(({ passed }) => !passed);
if (results.length === 0 || bad.length > 0) {
  const list = bad.map(({ provider, title }) => `  ${provider}: ${title}\n`).join('');
  process.stderr.write(`conformance: ${bad.length} of ${results.length} results are not a pass\n${list}`);
  process.exit(1);
}

const providers = [...new Set(results.map(({ provider }) => provider))].toSorted((a, b) => (a < b ? -1 : 1));
const rules = [...new Set(results.map(({ title }) => title))];
const providersOf = (title) => providers.filter((name) => results.some((each) => each.provider === name && each.title === title));
const serversOf = (provider) => [...new Set(results.filter((each) => each.provider === provider).map(({ against }) => against))];

const listOf = (names) => names.map((name) => `\`${name}\``).join(', ');

/** Names a set of providers, by its exceptions if those are fewer. */
function namesOf(chosen) {
  const others = providers.filter((provider) => !chosen.includes(provider));
  if (others.length === 0) return 'For all providers';
  return others.length < chosen.length ? `For all providers except ${listOf(others)}` : `For ${listOf(chosen)}`;
}

const page = [
  '# Conformance of the mirror providers',
  '',
  '`npm run conformance` runs these tests and writes this page.',
  'Each rule passes with each layout or kind of object to which it applies.',
  '',
  '| provider | tested against |',
  '| --- | --- |',
  ...providers.map((provider) => `| \`${provider}\` | ${serversOf(provider).join(', ')} |`),
  '',
  '## Rules',
  '',
  ...[...Map.groupBy(rules, (title) => namesOf(providersOf(title)))].flatMap(([names, titles]) => [
    `${names}:`,
    '',
    ...titles.map((title) => `- ${title}`),
    '',
  ]),
].join('\n');
writeFileSync('docs/reference/conformance.md', page);
spawnSync(
  process.execPath,
  ['node_modules/prettier/bin/prettier.cjs', '--write', '--log-level', 'warn', 'docs/reference/conformance.md'],
  {
    stdio: 'inherit',
  },
);
