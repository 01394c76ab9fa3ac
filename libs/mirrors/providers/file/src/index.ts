export type { FileProviderSettings } from './adapter.ts';
export { type FolderProblem, openFileTarget, problemOfFileTarget } from './file-provider.ts';
export { type FileDefinition, fileDefinition, type FileTarget, fileTargetOf } from './file-target.ts';
export type { FileFormatName } from './format.ts';
export { file } from './providers.ts';
