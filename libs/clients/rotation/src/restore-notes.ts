import { type StateEnvironment, stateIn } from './rotation-state.ts';

/** An environment with the label of a rotation. */
export interface RotationEnvironment extends StateEnvironment {
  readonly namespace: string;
  readonly name: string;
}

const listedRotationsMax = 50;
/** The state is input, so its text must not reach a terminal unchecked. */
const plainName = /^[\w./-]+$/;

/** The lines with which each restore ends. */
export function notesAfterRestore(rotations: readonly RotationEnvironment[]): string[] {
  const tokens = 'Tokens that were created after the restored data are lost. Create them again.';
  if (rotations.length === 0) return [tokens];
  const lines = rotations.slice(0, listedRotationsMax).map((rotation) => {
    const environment = stateIn(rotation)?.environment ?? '';
    const namespace = rotation.namespace === 'default' ? '' : `, namespace ${rotation.namespace}`;
    return `  ${plainName.test(environment) ? environment : 'an unknown environment'} (state ${rotation.name}${namespace})`;
  });
  return [
    tokens,
    "These rotated passwords can be out of date. As soon as the cluster serves, run 'env-cli rotate -f FILE' with the file of each:",
    ...lines,
    ...(rotations.length > lines.length ? [`  and ${rotations.length - lines.length} more`] : []),
  ];
}
