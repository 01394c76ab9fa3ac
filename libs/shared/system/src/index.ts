export { assignmentCommand, privateCommand, randomFileCommand } from './commands.ts';
export { contextsPath } from './contexts-path.ts';
export { inheritOwner, makeHomeFolder } from './home-folder.ts';
export { isKeyFilePrivate } from './key-file.ts';
export { isOtherProcess } from './other-process.ts';
export { renameOver, renameOverSync } from './rename-over.ts';
export { shownFile, shownProgram } from './shown-file.ts';
export { syncDirectory, syncDirectoryAsync, syncDirectoryIfSupported } from './sync-directory.ts';
