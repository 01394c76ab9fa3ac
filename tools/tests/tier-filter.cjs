const { tiers = ['quick'] } = require('./options.ts').testOptions;
const { tierOf } = require('./tier.ts');

/** Keeps the test files of the chosen tiers. Jest loads a filter with `require`. */
module.exports = (files) => ({ filtered: files.filter((file) => tiers.includes(tierOf(file))) });
