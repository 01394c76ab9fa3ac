const required = require('@env-cli/client');

void import('@env-cli/client').then((imported) => require('./first-calls.cjs')(imported, required));
