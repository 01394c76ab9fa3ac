/** A process that runs one suite after another with jest-circus. Node.js loads their modules, so it loads each of them only once. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import timers from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

import type { TestResult } from '@jest/test-result';
import { getState, resetState } from 'jest-circus';

import { endScope } from '../../test/kit/lifetime.ts';
import { killDescendants } from '../../test/support/descendants.ts';
import { jest, setGlobalsForRuntime } from './jest-globals.ts';
import { registerModuleHooks } from './module-hooks.ts';

export interface SuiteRequest {
  readonly path: string;
  readonly globalConfig: object;
  readonly config: object;
}

export type SuiteResponse =
  | {
      readonly kind: 'suite-result';
      readonly result: TestResult;
      readonly isReusable: boolean;
      readonly processorSeconds: number;
    }
  | { readonly kind: 'suite-error'; readonly stack: string };

/** A worker with a larger heap gets no further suite. */
const heapBytesMax = 1024 ** 3;

const require = createRequire(import.meta.url);
const { default: runCircus } = require('jest-circus/runner') as { default: (...args: unknown[]) => Promise<TestResult> };
/** jest-circus adds handlers for each suite, and never removes them. */
const handlers = Reflect.get(globalThis, Symbol.for('EVENT_HANDLERS')) as unknown[];
const ownHandlerCount = handlers.length;
/** Fake timers do not replace this copy. */
const nextTurn = timers.setImmediate;
let suiteCount = 0;
let reportedSeconds = 0;

/** The part of Jest's module loader that jest-circus calls. */
const runtime = {
  requireInternalModule: require,
  requireModule: require,
  unstable_shouldLoadAsEsm: () => true,
  // The query makes the set-up files run again for each suite.
  unstable_importModule: (path: string) =>
    import(`${pathToFileURL(path).href}${path.endsWith('.test.ts') ? '' : `?${suiteCount}`}`),
  setGlobalsForRuntime,
  enterTestCode: () => undefined,
  leaveTestCode: () => undefined,
};

const environment = {
  global: globalThis,
  // The runner of jest-circus has its own state, which `resetState` does not reach.
  handleTestEvent(event: { name: string }, state: object): void {
    if (event.name !== 'teardown') return;
    resetState();
    Object.assign(state, getState());
  },
};

/** The things that a suite could leave behind for the next one. */
function processState(): string {
  const running = process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout' || kind === 'ProcessWrap');
  return JSON.stringify([process.cwd(), process.env, running]);
}

/** The processor time since the last call, of this process and of its descendants that have ended. Zero outside Linux. */
function takeProcessorSeconds(): number {
  if (process.platform !== 'linux') return 0;
  // proc(5): utime, stime, cutime and cstime, in ticks of 10 ms.
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ').slice(11, 15);
  const seconds = ticks.reduce((sum, each) => sum + Number(each), 0) / 100 - reportedSeconds;
  reportedSeconds += seconds;
  return seconds;
}

const initialState = processState();

async function run({ path, globalConfig, config }: SuiteRequest): Promise<SuiteResponse> {
  suiteCount++;
  handlers.length = ownHandlerCount;
  // Zero restores the configured timeout.
  jest.setTimeout(0);
  try {
    const result = await runCircus(globalConfig, config, environment, runtime, path);
    // Node.js reports an unhandled rejection only now. It ends this process, which fails the suite that caused it.
    await nextTurn();
    // A child process counts as running until its handle has closed, one turn after its exit.
    await nextTurn();
    // The details can contain cycles and big integers, which a message cannot. The reporters use only the failure messages.
    for (const each of result.testResults) each.failureDetails = [];
    const isReusable = processState() === initialState && process.memoryUsage().heapUsed < heapBytesMax;
    return { kind: 'suite-result', result, isReusable, processorSeconds: takeProcessorSeconds() };
  } catch (error) {
    // A file can start a cluster, and then fail to load.
    await endScope();
    return { kind: 'suite-error', stack: (error instanceof Error && error.stack) || String(error) };
  } finally {
    jest.restoreAllMocks();
    jest.useRealTimers();
  }
}

Error.stackTraceLimit = 30;
registerModuleHooks();
process.on('message', (request: SuiteRequest) => void run(request).then((response) => process.send!(response)));
process.on('disconnect', () => process.exit());
process.on('exit', () => killDescendants());
