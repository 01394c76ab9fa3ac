import { cachedDataVersionTag } from 'node:v8';
import vm, { constants, createContext } from 'node:vm';

import { ModernFakeTimers } from '@jest/fake-timers';
import { ModuleMocker } from 'jest-mock';
import { installCommonGlobals } from 'jest-util';

/** The compiled code of modules by their paths. Jest compiles all modules again for each suite, and has no option for a cache. */
const compiled = new Map();
vm.SourceTextModule = class extends vm.SourceTextModule {
  constructor(source, options) {
    // V8 rejects code that it has compiled with other flags, and tests can change them.
    const tag = cachedDataVersionTag();
    const known = compiled.get(options.identifier);
    const cachedData = known?.tag === tag && known.source === source ? known.cachedData : undefined;
    super(source, { ...options, cachedData });
    if (cachedData === undefined) compiled.set(options.identifier, { tag, source, cachedData: this.createCachedData() });
  }
};

/**
 * Like the environment `node` of Jest, but with an ordinary global object. In that environment, each use of a global such as `Math`
 * or `Uint8Array` passes through a proxy, which makes encoders, checksums and the simulator several times slower.
 */
export default class TestEnvironment {
  global = createContext(constants.DONT_CONTEXTIFY);
  fakeTimers = null;
  #isRunning = true;

  constructor({ projectConfig }) {
    const { global } = this;
    const define = (name, value) => Object.defineProperty(global, name, { value, configurable: true, writable: true })[name];
    for (const name of Object.getOwnPropertyNames(globalThis).filter((each) => !(each in global))) {
      // Node.js loads many of its globals at their first use.
      const [get, set] = [() => define(name, globalThis[name]), (value) => define(name, value)];
      Object.defineProperty(global, name, { get, set, configurable: true });
    }
    // The modules of Node.js return arrays of their own classes.
    Object.assign(global, { global, ArrayBuffer, Uint8Array });
    installCommonGlobals(global, projectConfig.globals, 'off');
    global.Error.stackTraceLimit = 30;
    this.moduleMocker = new ModuleMocker(global);
    this.fakeTimersModern = new ModernFakeTimers({ config: projectConfig, global });
  }

  /** Workspaces are imported as source, without a build: their `exports` name it under the first condition. */
  exportConditions() {
    return ['@env-cli/source', 'node', 'node-addons'];
  }

  getVmContext() {
    return this.#isRunning ? this.global : null;
  }

  async setup() {}

  async teardown() {
    this.fakeTimersModern.dispose();
    this.#isRunning = false;
  }
}
