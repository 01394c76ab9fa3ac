export {
  changeSinceRun,
  encodeState,
  findChangeSinceRun,
  preparedVariable,
  type RotationChange,
  type RotationState,
  runRecordMs,
  type StateEnvironment,
  stateIn,
  stateLabel,
  stateVariable,
  type StopCause,
  stopTexts,
  type Trouble,
  troubleOf,
} from './rotation-state.ts';
export { notesAfterRestore, type RotationEnvironment } from './restore-notes.ts';
