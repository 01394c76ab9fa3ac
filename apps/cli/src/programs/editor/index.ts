export { edit, type EditFlags } from './edit.ts';
