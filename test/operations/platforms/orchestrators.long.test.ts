import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';

import { afterAll, afterEach, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';

import { buildMsMax, saveImage } from '../deploy/image/build.ts';
import { describeWhere, rootMissing } from '../../support/capability.ts';
import { goMissing } from '../../support/go-checks.ts';
import { IsolatedMachine } from './isolated-machine.ts';

jest.setTimeout(15 * 60_000);

/** Nomad looks for no cloud, Consul, Vault or update. */
const nomadConfig = ({ folder, engine }: IsolatedMachine, driver: string): string => `
  name = "node"
  data_dir = "${folder}/nomad"
  bind_addr = "127.0.0.1"
  disable_update_check = true
  advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }
  consul { address = "unix://${folder}/no-consul", auto_advertise = false, server_auto_join = false, client_auto_join = false }
  server { enabled = true, bootstrap_expect = 1, heartbeat_grace = "5m" }
  client {
    enabled = true
    network_interface = "lo"
    cpu_total_compute = 8000
    memory_total_mb = 8000
    cgroup_parent = "${basename(folder)}"
    host_volume "env-cli" { path = "${folder}/volume" }
    options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault", "driver.allowlist" = "${driver}" }
  }
  plugin "raw_exec" { config { enabled = true, no_cgroups = true } }
  plugin "docker" { config { endpoint = "unix://${engine.socketPath}" } }
`;

const deployStack = (id: string): string => `"$DEPLOY/swarm/deploy-member.sh" ${id} --resolve-image=never`;

describeWhere('members and the agent on real orchestrators', rootMissing ?? goMissing, () => {
  let machine: IsolatedMachine;
  let folder: string;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-image-'));
    await saveImage(join(folder, 'image.tar'), ['env-cli:test']);
  }, buildMsMax);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  beforeEach(async () => {
    machine = await IsolatedMachine.start(join(folder, 'image.tar'));
  });
  afterEach(() => machine?.engine.stop());

  /** Returns the id of the cluster. */
  async function firstWrite(): Promise<string> {
    await machine.until('env-cli set payments/prod LOG_LEVEL=info --create');
    await machine.until('env-cli access grant payments consumer payments/prod');
    return /Cluster (\w+),/.exec(await machine.until('env-cli cluster status'))![1]!;
  }

  /** The application sees a value from before the update, and a change after it. */
  async function rollUnderApplication(roll: string, logs: string): Promise<string[] | null> {
    await machine.until(`${logs} | grep 'info$'`);
    const output = await machine.sh(roll);
    await machine.sh('env-cli set payments/prod LOG_LEVEL=debug');
    await machine.until(`${logs} | grep 'debug$'`);
    return output.match(/(?<=Restarting member )\d/g)?.toSorted() ?? null;
  }

  test('Swarm runs three members and the agent, and deploy roll updates the members', async () => {
    const settings = 'export IMAGE=env-cli:test FIRST_ADMIN=admin MEMBERS=1=127.0.0.1:7381,2=127.0.0.2:7381,3=127.0.0.3:7381';
    await expect(machine.sh(`${settings}; ${deployStack('1')}`)).rejects.toThrow('Exactly one node');
    await machine.sh(`${settings}
      docker secret create env-cli-master-key master.key
      docker secret create env-cli-ca certs/ca.pem
      for n in 1 2 3; do
        docker node update --label-add env-cli-$n=true $(docker node ls -q)
        docker secret create env-cli-$n-cert-1 certs/member-$n.pem
        docker secret create env-cli-$n-key-1 certs/member-$n-key.pem
        ${deployStack('$n')}
      done
      docker secret create payments-cert certs/user-payments.pem
      docker secret create payments-key certs/user-payments-key.pem
      docker secret create payments-cache-key cache.key
      docker stack deploy --resolve-image=never -c "$DEPLOY/swarm/agent.yaml" payments`);
    const roll = `${settings} CLUSTER_ID=${await firstWrite()}; env-cli deploy roll --settle 1s --wait 3m -- ${deployStack('{member}')}`;
    expect(await rollUnderApplication(roll, 'docker logs $(docker ps -qf name=payments_application)')).toEqual(['1', '2', '3']);
  });

  test.each(['raw_exec', 'docker'])(
    'Nomad runs three members and the agent with %s, and deploy roll updates the members',
    async (driver) => {
      const write = (name: string, text: string): void => writeFileSync(join(machine.folder, name), text);
      const isDocker = driver === 'docker';
      const members = [1, 2, 3].map(
        (n) => `${n} = { node = "node", host = "127.0.0.1", api = 737${n}, peer = 738${n}, metrics = 909${n} }`,
      );
      write('nomad.hcl', nomadConfig(machine, driver));
      write(
        'driver.hcl',
        isDocker ? 'image = "env-cli:test"\n' : `home = "${resolve('.')}"\nuser = { name = "nobody", id = 65534 }\n`,
      );
      write(
        'cluster.hcl',
        `first_admin = "admin"\nmembers = { ${members.join(', ')} }\n${isDocker ? '' : `data_root = "${machine.folder}/volume"\n`}`,
      );
      await machine.sh(`install -d -m 700 -o ${isDocker ? 10_001 : 65_534} volume
      env -i PATH="$PATH" nomad agent -config nomad.hcl > nomad.log 2>&1 &`);
      await machine.until(`nomad var put -force nomad/jobs/payments ca=@certs/ca.pem cert=@certs/user-payments.pem key=@certs/user-payments-key.pem \
      cache_key=@cache.key password=@password`);
      const run = 'nomad job run -detach -var-file=driver.hcl';
      const deploy = (variables: string): string => `${run} -var-file=cluster.hcl ${variables} "$DEPLOY/nomad/member.nomad.hcl"`;
      await machine.sh(`for n in 1 2 3; do
        nomad var put nomad/jobs/env-cli-$n master_key=@master.key ca=@certs/ca.pem cert=@certs/member-$n.pem key=@certs/member-$n-key.pem
        ${deploy('-var member=$n')}
      done
      ${run} -var endpoint=$ENV_CLI_ENDPOINT "$DEPLOY/nomad/agent.nomad.hcl"`);
      const roll = `env-cli deploy roll --settle 1s --wait 3m -- ${deploy(`-var member={member} -var cluster_id=${await firstWrite()}`)}`;
      expect(await rollUnderApplication(roll, 'nomad alloc logs -job payments application')).toEqual(['1', '2', '3']);
    },
  );
});
