/**
 * Gives every hook at least five minutes. Hooks start and stop clusters and servers, which takes many times longer on a busy machine,
 * and no hook tests a duration. jest.config.js loads this file for every suite.
 */
import { addEventHandler } from 'jest-circus';

const hookMsMin = 300_000;

addEventHandler((event, { testTimeout }) => {
  if (event.name === 'hook_start') event.hook.timeout = Math.max(event.hook.timeout ?? testTimeout, hookMsMin);
});
