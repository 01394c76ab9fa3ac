import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { createFileRegistry, type DescFile, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';

import { root } from './repository.ts';

const schemaBytesMax = 64 * 1024 * 1024;

/** Compiles the files of proto/envcli with their comments, and returns them sorted by name. */
export function apiFiles(): DescFile[] {
  const buf = join(root, 'tools/site/node_modules/@bufbuild/buf/bin/buf');
  const args = [buf, 'build', '--as-file-descriptor-set', '--output', '-'];
  const schema = execFileSync(process.execPath, args, { cwd: root, maxBuffer: schemaBytesMax });
  const { files } = createFileRegistry(fromBinary(FileDescriptorSetSchema, schema));
  return [...files].filter(isApiFile).toSorted((a, b) => a.name.localeCompare(b.name));
}

export const isApiFile = (file: DescFile): boolean => file.name.startsWith('envcli/');

/** The comment at the top of a file, which belongs to its `syntax` statement. */
export function summaryOf(file: DescFile): string {
  const syntaxField = 12;
  const syntax = file.proto.sourceCodeInfo?.location.find(({ path }) => path[0] === syntaxField);
  return [...(syntax?.leadingDetachedComments ?? []), syntax?.leadingComments ?? ''].join(' ').replace(/\s+/g, ' ').trim();
}
