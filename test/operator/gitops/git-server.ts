import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A repository that clients can fetch over HTTP on loopback. */
export class GitServer {
  readonly #folder: string = mkdtempSync(join(tmpdir(), 'env-cli-git-'));
  readonly #server: Server = createServer((request, response) => {
    const lists = request.method === 'GET';
    response.writeHead(200, { 'content-type': `application/x-git-upload-pack-${lists ? 'advertisement' : 'result'}` });
    if (lists) response.write('001e# service=git-upload-pack\n0000');
    const git = spawn('git', ['upload-pack', '--stateless-rpc', ...(lists ? ['--advertise-refs'] : []), this.#folder]);
    request.pipe(git.stdin).on('error', () => response.destroy());
    git.stdout.pipe(response);
  });

  static async start(): Promise<GitServer> {
    const server = new GitServer();
    server.#git('init', '--initial-branch=main');
    await once(server.#server.listen(0, '127.0.0.1'), 'listening');
    return server;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/config.git`;
  }

  /** Commits these objects as the whole folder `environments`. */
  commit(...objects: readonly string[]): void {
    mkdirSync(join(this.#folder, 'environments'), { recursive: true });
    writeFileSync(join(this.#folder, 'environments', 'all.yaml'), objects.join('\n---\n'));
    this.#git('add', '.');
    this.#git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--message=Change');
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
    rmSync(this.#folder, { recursive: true });
  }

  #git(...args: readonly string[]): void {
    execFileSync('git', args, { cwd: this.#folder, env: { PATH: process.env['PATH'] }, stdio: 'pipe' });
  }
}
