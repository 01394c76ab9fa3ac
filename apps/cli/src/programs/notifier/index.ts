export type { NotifyFlags } from './notify-options.ts';
export { notify } from './notify.ts';
