import { globSync, rmSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { proxyNames } from '../../api/proxy/real-proxies.ts';
import { useCluster } from '../../kit/cluster.ts';
import { runProgram } from '../../kit/program.ts';
import { commandsBelow, envWith, newProject, shell } from './page.ts';
import { usePublicServer } from './public-server.ts';
import { pathOf, python } from './tools.ts';

const tool = pathOf(python());

(tool === null ? describe.skip : describe)('a Python client that is generated from the published .proto files', () => {
  let generated: string;
  beforeAll(async () => {
    generated = newProject();
    await shell(commandsBelow('Python'), generated, envWith(dirname(tool!)));
  });
  afterAll(() => rmSync(generated, { recursive: true, force: true }));

  test('the commands of docs/reference/grpc.md give Python modules and type stubs for the whole API', async () => {
    const names = globSync('proto/envcli/v1/*.proto').map((path) => basename(path, '.proto'));
    const imports = names.map((name) => `from envcli.v1 import ${name}_pb2, ${name}_pb2_grpc`).join('; ');
    const stubs = names.map((name) => `envcli/v1/${name}_pb2.pyi`).join(' ');
    const commands = `python -W error -c '${imports}'; python -m py_compile ${stubs}`;
    expect(await shell(commands, generated, envWith(dirname(tool!)))).toBe('');
  });

  test.each(['the gRPC port', ...proxyNames] as const)(
    'at %s, a Python client writes in a session, reads, pipelines, watches, and reads error details',
    async (way) => {
      const { address, env } =
        way === 'the gRPC port'
          ? { address: (await useCluster({ members: 1 })).addresses, env: {} }
          : await (await usePublicServer()).clientSettings(way);
      const { stdout, stderr } = await runProgram([tool!, 'test/clients/grpc/client.py', address], {
        env: { ...envWith(), ...env, PYTHONPATH: generated },
      });
      expect(stderr).toBe('');
      expect(JSON.parse(stdout)).toEqual({
        written_once: [true, false, true],
        variables: { A: '1', UMLAUT: 'ä' },
        pipeline: Array.from({ length: 10 }, (_, at) => [at + 1, 'write']),
        watched: ['py/1', 'py/10', 'py/2', 'py/3', 'py/4', 'py/5', 'py/6', 'py/7', 'py/8', 'py/9', 'py/a'],
        error: ['INVALID_ARGUMENT', 'INVALID_FIELD', 'env-cli', 'name'],
      });
    },
  );
});
