const path = require('node:path');

const { tierOf } = require('../../test/support/tiers.ts');

/** Keeps the test files of the tiers that tools/tests/test.mjs has chosen. Jest loads a filter with `require`. */
module.exports = (files) => {
  const tiers = process.env.ENV_CLI_TEST_TIERS.split(',');
  return {
    filtered: files.filter((file) => tiers.includes(tierOf(path.relative(path.join(__dirname, '../..'), file)))),
  };
};
