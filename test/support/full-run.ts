/**
 * True with `npm test -- --full` and `npm run test:all`. A suite then adds its long tests, and uses its full number of seeds and
 * cases. tools/tests/test.mjs sets the variable.
 */
export const isFullRun: boolean = process.env['ENV_CLI_TEST_FULL'] === 'true';
