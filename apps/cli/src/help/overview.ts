import type { Command } from 'commander';

import { topics } from './topics.ts';
import { verbGroupsOf } from './verb-groups.ts';

/** Must fit a terminal of 24 lines and 80 columns. */
const firstScreen = `Usage: env-cli VERB [arguments] [options]

Manages environments: named sets of variables and secrets, such as shop/prod.

Read:
  list                          List the environments
  get shop/prod [NAME]          Show variables; secrets need --reveal
  history shop/prod             List the changes, with their revisions
  diff shop/dev shop/prod       Compare two environments, or two revisions

Change (--dry-run shows the changes, and writes nothing):
  create shop/prod              Create an environment
  set shop/prod PORT=8080       Set variables; --secret NAME asks for a secret
  unset shop/prod PORT          Remove variables
  edit shop/prod                Change an environment in your editor
  import .env shop/prod         Set the variables of a file
  rollback shop/prod 12         Return to an earlier revision

Run:
  run shop/prod -- npm start    Run a command with the variables

No cluster yet? 'env-cli start --example' starts one on this machine.
`;

/** The text of `env-cli --help`: the daily verbs with examples, then the names of the others. */
export function overviewOf(program: Command): string {
  const groups = verbGroupsOf(program).map(({ title, verbs }) => {
    const names = verbs.map((verb) => verb.name()).filter((name) => !firstScreen.includes(`\n  ${name} `));
    return `  ${title.padEnd(17)}${names.join(', ')}`;
  });
  const helps = Object.entries({ VERB: { title: 'Options and examples of one verb' }, ...topics }).map(
    ([name, { title }]) => `  help ${name.padEnd(12)}${title}`,
  );
  return [firstScreen, 'More verbs:', ...groups, '', 'More help:', ...helps, ''].join('\n');
}
