import { globSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere, missingOf } from '../../support/capability.ts';
import { commandsBelow, envWith, newProject, shell } from './page.ts';
import { pathOf, protoc } from './tools.ts';

const tool = pathOf(protoc());

describeWhere('the generators of protoc and gRPC', tool === null ? 'it needs protoc' : missingOf('c++'), () => {
  let project: string;
  beforeAll(() => void (project = newProject()));
  afterAll(() => rmSync(project, { recursive: true }));

  test('the commands of docs/reference/grpc.md compile all messages and services for C++', async () => {
    const env = { ...envWith(dirname(tool!)), CPLUS_INCLUDE_PATH: join(tool!, '../../include') };
    expect(await shell(commandsBelow('C++'), project, env)).toBe('');
    expect(globSync('envcli/v1/*.grpc.pb.cc', { cwd: project })).toHaveLength(globSync('proto/envcli/v1/*.proto').length);
  }, 1_800_000);

  test.each([
    ['C#', 'csharp', 'csharp', 'EnvironmentsGrpc.cs'],
    ['Objective-C', 'objc', 'objective_c', 'Environments.pbrpc.m'],
    ['PHP', 'php', 'php', 'EnvironmentsClient.php'],
    ['Ruby', 'ruby', 'ruby', 'environments_services_pb.rb'],
  ])('the generators for %s accept the API without a warning', async (_language, generator, plugin, stub) => {
    mkdirSync(join(project, generator));
    const stubs = `--grpc_out=${generator} --plugin=protoc-gen-grpc="$(command -v grpc_${plugin}_plugin)"`;
    const command = `protoc -I proto --${generator}_out=${generator} ${stubs} proto/envcli/v1/*.proto`;
    expect(await shell(command, project, envWith(dirname(tool!)))).toBe('');
    expect(globSync(`${generator}/**/${stub}`, { cwd: project })).toHaveLength(1);
  });
});
