import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { describe, expect, test } from '@jest/globals';

import { apiServices } from '../../../apps/server/src/calls/rights/rules.ts';
import { proxyNames } from '../../api/proxy/real-proxies.ts';
import { runProgram } from '../../kit/program.ts';
import { go, goEnv } from '../../support/go-checks.ts';
import { commandsBelow, envWith, newProject, shell } from './page.ts';
import { usePublicServer } from './public-server.ts';
import { goTool, pathOf, protoc } from './tools.ts';

const tools = [protoc(), goTool('protoc-gen-go'), goTool('protoc-gen-go-grpc')].map(pathOf);

(tools.includes(null) ? describe.skip : describe)('code generation for Go', () => {
  test('the commands of docs/reference/grpc.md give a Go module a client for each service, which works behind each proxy', async () => {
    const project = newProject();
    try {
      // These files fix the versions of the libraries.
      for (const name of ['go.mod', 'go.sum']) cpSync(join('test/clients/grpc/unary-go', name), join(project, name));
      await go(project, 'mod', 'edit', '-module=example.com/shop');
      const clients = apiServices.map(({ name }) => `var _ = envcliv1.New${name}Client`);
      writeFileSync(join(project, 'shop.go'), ['package shop', 'import "example.com/shop/envcli/v1"', ...clients].join('\n'));
      const output = await shell(commandsBelow('Go'), project, { ...envWith(...tools.map((path) => dirname(path!))), ...goEnv });
      expect(output).not.toMatch(/warning/i);
      cpSync('test/clients/grpc/go-client', join(project, 'client'), { recursive: true });
      await go(project, 'build', '-o', 'program', './client');
      const server = await usePublicServer();
      for (const name of proxyNames) {
        const { address, env } = await server.clientSettings(name);
        const { stdout } = await runProgram([join(project, 'program'), address, name.toLowerCase()], { env });
        expect(stdout).toBe('read first\nwatched first\nwatched second\n');
      }
    } finally {
      rmSync(project, { recursive: true });
    }
  }, 900_000);
});
