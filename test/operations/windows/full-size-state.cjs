/**
 * Loaded into each process under Wine. LMDB maps more than the size of its file, which Windows supports and Wine 8 refuses.
 * Each new state therefore starts as an empty database that already has the size of the map.
 */
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

const mapMib = 64;
process.env.ENV_CLI_STORAGE_MAP_SIZE = `${mapMib}MiB`;

const { mkdirSync } = fs;
fs.mkdirSync = (path, options) => {
  const first = mkdirSync(path, options);
  if (/\\state-\d+$/.test(path)) {
    fs.copyFileSync(process.env.EMPTY_DATABASE, `${String(path)}\\data.mdb`);
    fs.truncateSync(`${String(path)}\\data.mdb`, mapMib * 2 ** 20);
  }
  return first;
};
syncBuiltinESMExports();
