export { rotate, type RotateFlags } from './rotate.ts';
