import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { createFileRegistry, type DescFile, fromBinary, toJsonString } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { expect, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';
import { copyFolder, javaProtoFiles } from '../../tools/setup/java-proto.ts';
import { replaced } from '../support/examples.ts';
import { javaClashes } from './java-clashes.ts';

type Texts = Readonly<Record<string, string>>;

function textsIn(cwd: string, pattern: string): Texts {
  return Object.fromEntries(globSync(pattern, { cwd }).map((path) => [path, readFileSync(join(cwd, path), 'utf8')]));
}

function compiled(texts: Texts): DescFile[] {
  const folder = useFolder();
  cpSync('proto/google', join(folder, 'google'), { recursive: true });
  for (const [path, text] of Object.entries(texts)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const set = execFileSync('node_modules/.bin/buf', ['build', folder, '--exclude-source-info', '-o', '-']);
  return [...createFileRegistry(fromBinary(FileDescriptorSetSchema, set)).files].filter(({ proto }) => proto.name in texts);
}

const withoutFieldName = (_key: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'jsonName' in value ? { ...value, name: null } : value;

/** The whole descriptors, except for the options of files and the names of fields. Their JSON names remain. */
function wireOf(files: readonly DescFile[]): unknown[] {
  return files.map(({ proto }) => ({
    ...(JSON.parse(toJsonString(FileDescriptorProtoSchema, proto), withoutFieldName) as object),
    options: null,
  }));
}

const copy = textsIn(copyFolder, '**/*.proto');
const apiFiles = compiled(textsIn('proto', 'envcli/**/*.proto'));
const copyFiles = compiled(copy);

test('the copy for the JVM is what npm run generate writes', () => {
  expect(copy).toEqual(javaProtoFiles());
});

test('the copy for the JVM is the same on the wire as the API', () => {
  expect(apiFiles.length).toBeGreaterThan(10);
  expect(wireOf(copyFiles)).toEqual(wireOf(apiFiles));
});

test.each([
  ['service', 'service Environments', 'service Values'],
  ['method', 'rpc Get(', 'rpc Read('],
  ['kind of method', 'rpc Watch(stream ', 'rpc Watch('],
  ['field number', 'value_size = 4', 'value_size = 40'],
  ['type', 'int64 value_size', 'sint64 value_size'],
  ['label', 'int64 value_size', 'repeated int64 value_size'],
  ['oneof', 'WatchEnded ended = 5;\n  }', '}\n  WatchEnded ended = 5;'],
  ['JSON name', ' [json_name = "valueBytes"]', ''],
  ['enum number', 'CHANGE_KIND_LEFT = 4', 'CHANGE_KIND_LEFT = 40'],
])('the comparison on the wire notices another %s', (_part, from, to) => {
  const path = 'envcli/v1/environments.proto';
  expect(wireOf(compiled({ ...copy, [path]: replaced(copy[path]!, { [from]: to }) }))).not.toEqual(wireOf(apiFiles));
});

test('each file of the copy has the package of Java, and a file for each class', () => {
  for (const { proto } of copyFiles) expect(proto.options).toMatchObject({ javaPackage: 'envcli.v1', javaMultipleFiles: true });
});

test('no names of the copy clash in Java; choose another name, or rename a released field in tools/setup/java-proto.ts', () => {
  expect(javaClashes(copyFiles)).toEqual([]);
});

test('the search for clashes finds the two released fields that do not compile in Java', () => {
  expect(javaClashes(apiFiles).toSorted()).toEqual([
    'CloudVariable: getValueBytes of value and value_bytes',
    'Variable: getValueBytes of value and value_bytes',
  ]);
});

test('the search for clashes knows the accessors of each kind of field, and the names of classes', () => {
  const cases = [
    ['string x = 1; int32 x_bytes = 2;', 'getXBytes of x and x_bytes'],
    ['repeated int32 x = 1; int32 x_count = 2;', 'getXCount of x and x_count'],
    ['repeated int32 x = 1; int32 x_list = 2;', 'getXList of x and x_list'],
    ['Kind x = 1; int32 x_value = 2;', 'getXValue of x and x_value'],
    ['repeated Kind x = 1; int32 x_value_list = 2;', 'getXValueList of x and x_value_list'],
    ['map<string, string> x = 1; int32 x_map = 2;', 'getXMap of x and x_map'],
    ['map<string, string> x = 1; int32 x_count = 2;', 'getXCount of x and x_count'],
    ['map<string, string> x = 1; int32 mutable_x = 2;', 'getMutableX of x and mutable_x'],
    ['TestProto x = 1; int32 x_builder = 2;', 'getXBuilder of x and x_builder'],
    ['oneof x { int32 y = 1; } int32 x_case = 2;', 'getXCase of x_case and x'],
    ['int32 serialized_size = 1;', 'getSerializedSize of each message and serialized_size'],
    ['int32 x = 1; int32 x_bytes = 2; int32 x_count = 3; int32 x_value = 4;', null],
    // The getter is getHasX, and the other method is hasX.
    ['optional int32 x = 1; bool has_x = 2;', null],
  ] as const;
  const text = `syntax = "proto3"; option java_outer_classname = "TestProto"; enum Kind { NONE = 0; } message TestProto {}
    ${cases.map(([fields], index) => `message Case${index} { ${fields} }`).join('\n')}`;
  expect(javaClashes(compiled({ 'test.proto': text }))).toEqual([
    ...cases.flatMap(([, clash], index) => (clash === null ? [] : [`Case${index}: ${clash}`])),
    'testproto.java of TestProto in test and TestProto in test',
  ]);
});
