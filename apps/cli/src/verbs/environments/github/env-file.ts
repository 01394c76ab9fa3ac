import type { RevealedVariable } from '@env-cli/formats';

/** The default variables of a step, which the runner sets again. Other names with this prefix, such as `GITHUB_TOKEN`, are free. */
const defaultNames =
  'ACTION ACTIONS ACTION_* ACTOR ACTOR_ID API_URL BASE_REF ENV EVENT_NAME EVENT_PATH GRAPHQL_URL HEAD_REF JOB OUTPUT PATH REF REF_* ' +
  'REPOSITORY REPOSITORY_ID REPOSITORY_OWNER* RETENTION_DAYS RUN_* SERVER_URL SHA STATE STEP_SUMMARY TRIGGERING_ACTOR WORKFLOW WORKFLOW_* WORKSPACE';

const reservedName = new RegExp(
  `^(?:NODE_OPTIONS|(?:ACTIONS|RUNNER)_.*|GITHUB_(?:${defaultNames.replaceAll(' ', '|').replaceAll('*', '.*')}))$`,
  'i',
);

/** Whether the runner ignores this variable in `$GITHUB_ENV`, or is controlled by it, as by `ACTIONS_ALLOW_UNSECURE_COMMANDS`. */
export function isReservedName(name: string): boolean {
  return reservedName.test(name);
}

/**
 * The text for `$GITHUB_ENV`. The runner has no quotes or escapes: it takes a value up to the line with the delimiter.
 *
 * `lineEnd` must be CRLF for a runner on Windows, which would otherwise drop a CR at the end of a value, and LF for all others.
 */
export function formatEnvFile(variables: readonly RevealedVariable[], lineEnd: '\n' | '\r\n'): string {
  return variables
    .flatMap(({ name, value }) => {
      const delimiter = delimiterFor(value);
      return [`${name}<<${delimiter}`, value, delimiter];
    })
    .map((line) => line + lineEnd)
    .join('');
}

function delimiterFor(value: string): string {
  const taken = new Set(value.match(/ENV_CLI_END_\d+_/g));
  let number = 0;
  while (taken.has(`ENV_CLI_END_${number}_`)) number++;
  return `ENV_CLI_END_${number}_`;
}
