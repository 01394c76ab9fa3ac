export { run, type RunFlags } from './run.ts';
