import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { replaced } from '../../support/examples.ts';
import { commandsBelow, envWith, newProject, page, shell } from './page.ts';
import { grpcurl, pathOf } from './tools.ts';

const tool = pathOf(grpcurl());

interface Step {
  readonly command: string;
  /** `…` stands for any part of a line, and `^C` interrupts the command. */
  readonly shown: string;
}

/** The commands of the page in their order. A command continues on lines that are indented by four spaces. */
const steps: readonly Step[] = [...page.matchAll(/```console\n([^`]+)```/g)]
  .flatMap(([, block]) => block!.split(/^\$ /m).slice(1))
  .map((step) => /^(.+(?:\n {4}.+)*)\n([\s\S]*)$/.exec(step)!)
  .map(([, command, shown]) => ({ command: command!, shown: shown! }));
const needsCertificate = ({ command }: Step): boolean => command.includes('-cacert');
const stepWith = (words: string): Step => steps.find(({ command }) => command.includes(words))!;
const setUp = commandsBelow('The gRPC API');
const callFunction = /^call\(\).*/m.exec(setUp)![0];
const admin = 'env-cli --cert user-alice.pem --key user-alice-key.pem';

/** A user's terminal, with a cluster in place of the addresses of the page. */
class Terminal {
  readonly folder = newProject();
  readonly env = envWith(this.folder, dirname(tool!));
  cluster!: Cluster;
  #call = '';

  async start({ tls }: { readonly tls: boolean }): Promise<void> {
    atEnd(() => rmSync(this.folder, { recursive: true }));
    writeIn(this.folder, 'env-cli', `#!/bin/sh\nexec '${cliCommand.join("' '")}' "$@"\n`, 0o755);
    this.cluster = await useCluster({
      admin: 'alice',
      tls,
      members: tls ? 3 : 1,
      flags: ['--watch-progress-interval=1s', ...(tls ? ['--first-admin=alice'] : [])],
    });
    this.env['XDG_CONFIG_HOME'] = this.cluster.folder;
    this.env['ENV_CLI_ENDPOINT'] = this.cluster.addresses;
    if (tls) {
      cpSync(join(this.cluster.folder, 'certs'), this.folder, { recursive: true });
      this.env['ENV_CLI_CA'] = 'ca.pem';
    }
    this.#call = replaced(callFunction, {
      'env.example.com:443': this.cluster.processes.members.at(-1)!.apiAddress,
      ...(tls ? { grpcurl: 'grpcurl -cacert ca.pem' } : { "-expand-headers -H 'authorization: Bearer ${TOKEN}'": '-plaintext' }),
    });
    const commands = tls ? setUp.replaceAll('env-cli ', `${admin} `) : setUp;
    this.env['TOKEN'] = await this.sh(`{ ${commands} } >/dev/null 2>&1; printf %s "$TOKEN"`);
  }

  sh(commands: string): Promise<string> {
    return shell(commands, this.folder, this.env);
  }

  /** Creates a token for a service that has one role, and only for `demo/`. */
  async tokenOf(service: string, role: string): Promise<string> {
    return (await this.cluster.addService(service, `${role} demo/`)).env['ENV_CLI_TOKEN']!;
  }

  /** Returns the output as a terminal shows it, and the exit code. The code is null after an interruption. */
  async run({ command, shown }: Step, env: NodeJS.ProcessEnv = {}): Promise<{ output: string; code: number | null }> {
    const line = command.replace('env.example.com:7371', this.cluster.processes.members[0]!.apiAddress);
    const child = spawn('bash', ['-o', 'pipefail', '-c', `exec 2>&1; ${this.#call}; ${line}`], {
      cwd: this.folder,
      env: { ...this.env, ...env },
      stdio: ['ignore', 'pipe', 'ignore'],
      detached: true,
    });
    const interruptAt = shown.split('\n').indexOf('^C');
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      if (output.endsWith('^C\n')) return;
      output += chunk;
      const lines = output.split('\n');
      if (interruptAt < 0 || lines.length <= interruptAt) return;
      output = [...lines.slice(0, interruptAt), '^C\n'].join('\n');
      process.kill(-child.pid!, 'SIGKILL');
    });
    const [code] = (await once(child, 'close')) as [number | null];
    return { output, code };
  }

  /** Runs the steps, and returns those whose output or exit code contradicts the page. */
  async replay(chosen: readonly Step[]): Promise<object[]> {
    const differing: object[] = [];
    for (const step of chosen) {
      const { command, shown } = step;
      const exported = /^export (\w+)=/.exec(command)?.[1];
      if (exported !== undefined) {
        this.env[exported] = await this.sh(`${command}; printf %s "$${exported}"`);
        continue;
      }
      // A member that is behind would report progress before the changes. A strong read waits until it has them.
      if (shown.includes('progress')) await this.run(stepWith('Environments/Get'));
      const { output, code } = await this.run(step);
      const pattern = new RegExp(`^${shown.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '.*')}$`);
      const succeeds = !/^\^C$/m.test(shown);
      if (!pattern.test(output) || (code === 0) !== succeeds) differing.push({ ...step, output, code });
    }
    return differing;
  }
}

describeWhere('docs/reference/grpc.md', tool === null ? 'it needs grpcurl' : missingOf('jq'), () => {
  describe('one member without TLS', () => {
    let terminal: Terminal;
    beforeAll(() => (terminal = new Terminal()).start({ tls: false }));

    test('each grpcurl command prints what the page shows', async () => {
      expect(steps).toHaveLength(page.match(/^\$ /gm)!.length);
      expect(await terminal.replay(steps.filter((step) => !needsCertificate(step)))).toEqual([]);
    });

    test('a member accepts frequent pings on a connection without calls', async () => {
      const session = connect(`http://${terminal.cluster.addresses}`);
      try {
        await once(session, 'connect');
        for (let count = 0; count < 100; count++) await promisify(session.ping.bind(session))();
        expect(session.closed).toBe(false);
      } finally {
        session.destroy();
      }
    });
  });

  describe('three members with TLS and access control', () => {
    let terminal: Terminal;
    beforeAll(() => (terminal = new Terminal()).start({ tls: true }));

    test('each grpcurl command prints the same with TLS and a token for one folder', async () => {
      expect(await terminal.replay(steps)).toEqual([]);
    });

    test('a viewer is refused the full view: a read fails, and a watch gets `ended`', async () => {
      const env = { TOKEN: await terminal.tokenOf('shop/reports', 'viewer') };
      const run = (words: string, view = 'VIEW_FULL') => {
        const command = stepWith(words).command.split(' |\n')[0]!.replace('VIEW_FULL', view);
        return terminal.run({ command, shown: '' }, env);
      };
      const refusal = expect.stringContaining('"reason": "ACCESS_DENIED"');
      expect(await run('Environments/Get', 'VIEW_UNSPECIFIED')).toEqual({
        code: 0,
        output: expect.not.stringContaining('sk_demo'),
      });
      // grpcurl exits with 64 plus the status.
      expect(await run('Environments/Get')).toEqual({ code: 71, output: refusal });
      expect(await run('"startRevision": 3')).toEqual({ code: 0, output: refusal });
    });

    test.each(['grant', 'revoke'])('the page says to start over after the reason with which a %s ends a watch', async (verb) => {
      const service = `shop/${verb}`;
      const env = { TOKEN: await terminal.tokenOf(service, 'viewer') };
      const right = verb === 'grant' ? 'viewer billing/' : 'viewer demo/';
      const watch = `echo '{"watchId": 1, "start": {"prefix": ""}}' | call Environments/Watch`;
      // The first line of the output shows that the watch has started.
      const command = `${watch} | { read -r _ && ${admin} access ${verb} service:default/${service} ${right} && cat; }`;
      const { output, code } = await terminal.run({ command, shown: '' }, env);
      expect({ output, code }).toEqual({ code: 0, output: expect.stringContaining('"reason": "RIGHTS_CHANGED"') });
      expect(page).toMatch(/^\| `RIGHTS_CHANGED` .+\| start over +\|$/m);
    });
  });

  test.each([
    ['server.watch_progress_interval', '[every 10 s]'],
    ['server.default_deadline', 'gives up after [10 s]'],
  ])('the page states the default of %s', (option, words) => {
    const reference = readFileSync('docs/reference/configuration.md', 'utf8').split(`### \`${option}\``)[1]!;
    expect(/^Default: (.+)$/m.exec(reference)![1]).toBe('`"10s"`');
    expect(page).toContain(words);
  });
});
