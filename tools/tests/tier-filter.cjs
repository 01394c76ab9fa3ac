const path = require('node:path');

const { tierOf } = require('../../test/support/tiers.ts');
const { tiers = ['quick'] } = require('./options.ts').testOptions;

/** Keeps the test files of the chosen tiers. Jest loads a filter with `require`. */
module.exports = (files) => ({ filtered: files.filter((file) => tiers.includes(tierOf(path.relative('.', file)))) });
