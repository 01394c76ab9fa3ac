export { listKinds } from './platforms.ts';
export type { ListSettings } from './store/list-kind.ts';
