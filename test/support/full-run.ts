/**
 * True with `npm test -- --full` and `npm run test:all`. It only chooses a size or a number of seeds, and never whether a test runs.
 * tools/tests/test.mjs sets the variable.
 */
export const isFullRun: boolean = process.env['ENV_CLI_TEST_FULL'] === 'true';
