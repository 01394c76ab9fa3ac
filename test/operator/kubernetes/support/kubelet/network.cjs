// The network of a test cluster. Node.js loads this file before the program, in each thread.
const dns = require('node:dns');
const { readFileSync } = require('node:fs');
const net = require('node:net');
const { callbackify } = require('node:util');

/** Resolves names only from a JSON file. Returns a function that ends this. */
function resolveFrom(file, namespace = 'default') {
  const original = [dns.lookup, dns.promises.lookup, dns.promises.resolveTxt];
  dns.promises.lookup = async (name, options) => {
    const names = JSON.parse(readFileSync(file, 'utf8'));
    const short = name.replace(/\.cluster\.local\.?$/, '');
    const addresses = net.isIP(name) ? [name] : (names[short] ?? names[`${short}.svc`] ?? names[`${short}.${namespace}.svc`]);
    if (addresses === undefined) throw notFound(name);
    const found = addresses.map((address) => ({ address, family: net.isIP(address) }));
    return options?.all ? found : found[0];
  };
  dns.promises.resolveTxt = (name) => Promise.reject(notFound(name));
  const lookup = callbackify(dns.promises.lookup);
  dns.lookup = (name, ...rest) => {
    const done = rest.pop();
    const [options] = rest;
    lookup(name, options, (error, found) =>
      error || options?.all ? done(error, found) : done(null, found.address, found.family),
    );
  };
  return () => {
    [dns.lookup, dns.promises.lookup, dns.promises.resolveTxt] = original;
  };
}

function notFound(name) {
  return Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' });
}

/** Makes "all addresses" and "this host" mean the address of the pod, and refuses connections that would leave the machine. */
function confineTo(address) {
  const own = (host) => ([undefined, '0.0.0.0', '::', '127.0.0.1', 'localhost'].includes(host) ? address : host);
  const listen = Reflect.get(net.Server.prototype, 'listen');
  net.Server.prototype.listen = function (first, ...rest) {
    if (typeof first === 'number')
      return listen.call(this, first, own(typeof rest[0] === 'string' ? rest.shift() : undefined), ...rest);
    return listen.call(this, first?.port === undefined ? first : { ...first, host: own(first.host) }, ...rest);
  };
  const connect = Reflect.get(net.Socket.prototype, 'connect');
  net.Socket.prototype.connect = function (...args) {
    const [options] = args.flat();
    if (net.isIP(options.host) && !options.host.startsWith('127.'))
      return this.destroy(new Error(`${options.host} is outside of the test cluster`));
    // Servers of the test, such as the API server, have higher ports.
    if (Number(options.port) < 10_000) options.host = own(options.host);
    return connect.apply(this, args);
  };
}

const { TEST_CLUSTER_NAMES, TEST_POD_NAMESPACE, TEST_POD_ADDRESS } = process.env;
if (TEST_CLUSTER_NAMES !== undefined) resolveFrom(TEST_CLUSTER_NAMES, TEST_POD_NAMESPACE);
if (TEST_POD_ADDRESS !== undefined) confineTo(TEST_POD_ADDRESS);

module.exports = { resolveFrom };
