import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import type { Store } from '../../../../apps/operator/src/stores/store-access.ts';
import type { Condition } from '../../../../apps/operator/src/stores/store-spec.ts';
import { describeWhere } from '../../../support/capability.ts';
import { goMissing } from '../../../support/go-checks.ts';
import { upgradeTag } from './images.ts';
import { isolationMissing } from './isolation.ts';
import { RealNode } from './real-node.ts';

const waitMsMax = 600_000;
jest.setTimeout(3 * waitMsMax);

const mainPage = 'docs/platforms/kubernetes.md';
const storePage = 'docs/platforms/kubernetes-store.md';
const stripeKey = 'kubectl exec service/main-api -- env-cli get shop/payments STRIPE_KEY --reveal';
const smallStore = 'members: 1, storage: { size: 200Mi, storageClassName: small }, backup: { enabled: false }';
/** Writes 240 MB, which is more than the small volume holds. */
const largeImport = `kubectl exec -i staging-1-0 -- sh <<'END'
value=$(head -c 45000 /dev/urandom | base64 -w 0)
seq 4000 | sed 's|.*|{"name":"large/&","variables":{"V":"'"$value"'"}}|' | env-cli import --format jsonl --create -
END`;

let node: RealNode;

/** The code block with this number after a heading. */
function block(page: string, heading: string, number = 1): string {
  const section = readFileSync(page, 'utf8').split(`\n## ${heading}\n`)[1]!;
  return [...section.matchAll(/^```\w+\n(.*?)^```/gms)][number - 1]![1]!;
}

/** The condition of a Store, once it has this reason and a message that contains `text`. */
async function reported(store: string, type: string, reason: string, text = ''): Promise<Condition> {
  const look = async (): Promise<Condition> => {
    const { metadata, status } = JSON.parse(await node.run(`kubectl get store ${store} -o json`)) as Store;
    const found = status?.conditions?.find((each) => each.type === type && each.observedGeneration === metadata.generation);
    if (found?.reason === reason && found.message.includes(text)) return found;
    throw new Error(JSON.stringify(status?.conditions));
  };
  return await eventually(`${type} with the reason ${reason}`, look, waitMsMax, 2_000).catch(async ({ message }: Error) => {
    const report = 'kubectl get pods -A -o wide; kubectl logs -l app.kubernetes.io/name=env-cli-operator --tail=20';
    throw new Error(`${message}\n${await node.run(report).catch(String)}`);
  });
}

async function prints(script: string, text: string): Promise<void> {
  const look = async (): Promise<true> => {
    expect(await node.run(script)).toContain(text);
    return true;
  };
  await eventually(`'${text}' from ${script}`, look, waitMsMax, 2_000);
}

/** Runs a change and waits for the end of its update. Returns each reason of `Ready` in between, in order. */
async function reasonsOfRoll(store: string, change: string): Promise<string[]> {
  const reason = '{.status.conditions[?(@.type=="Ready")].reason}{"\\n"}';
  const watch = node.start(`kubectl get store ${store} --watch -o jsonpath='${reason}' & echo $! > /run/watch; wait`);
  try {
    await watch.waitFor('Running');
    await node.run(change);
    await eventually('the end of the update', () => /Rolling\n.*Running\n$/s.test(watch.stdout), 2 * waitMsMax);
    const reasons = watch.stdout.trim().split('\n');
    return reasons.filter((each, at) => each !== reasons[at - 1]);
  } finally {
    await node.run('kill "$(cat /run/watch)"');
  }
}

function patch(store: string, spec: object): string {
  return `kubectl patch store ${store} --type merge -p '${JSON.stringify({ spec })}'`;
}

function upgrade(values: string): string {
  return `helm upgrade env-cli deploy/chart -n env-cli --reset-then-reuse-values ${values}`;
}

// The tests build on each other, in the order of the manual.
describeWhere('the manual on a real kubelet', isolationMissing() ?? goMissing, () => {
  beforeAll(async () => {
    node = await RealNode.start();
    await node.addVolumes('disk', 10, '20Gi');
    await node.addVolumes('small', 1, '200Mi', '200m');
  }, 3 * waitMsMax);
  afterAll(() => node?.stop());

  test('the installation gives a ready Store that passes helm test', async () => {
    // Other pods leave 1.1 cores: enough for the operator, the members and helm test, but not for the Job of a backup.
    const cores = Number(await node.run(`kubectl get node node -o jsonpath='{.status.allocatable.cpu}'`));
    const resources = { requests: { cpu: `${cores * 1_000 - 1_100}m` } };
    const spec = { terminationGracePeriodSeconds: 0, containers: [{ name: 'other', image: 'busybox:1.37', resources }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'other', namespace: 'default' }, spec };
    await eventually('the ServiceAccount of the pod', () => node.run('kubectl apply -f -', JSON.stringify(pod)));
    // The node already has the image.
    expect(await node.run(`docker() { :; }\n${block(mainPage, 'Install')}`)).toMatch(/Phase:\s+Succeeded/);
    await node.run(block(mainPage, 'Install', 2));
    expect((await reported('main', 'QuotaSized', 'FollowsVolumes')).message).toBe('The quota is 8192MiB.');
  });

  test('a backup that fits on no node shows the message of the scheduler, and runs when there is space', async () => {
    expect((await reported('main', 'BackedUp', 'NoBackupYet', 'has no node')).message).toContain('Insufficient cpu');
    await node.run('kubectl delete pod -n default other');
    await reported('main', 'BackedUp', 'RestoreProved');
  });

  test('an Environment reaches a pod, and a change restarts the pod', async () => {
    await node.run(block(mainPage, 'Deliver an environment'));
    await prints('kubectl logs -n shop deployment/payments', 'LOG_LEVEL is info');
    expect(await node.run(`kubectl exec -n shop deployment/payments -- sh -c 'echo $STRIPE_KEY'`)).toBe('example\n');
    await node.run('kubectl exec service/main-api -- env-cli set shop/payments LOG_LEVEL=debug');
    await prints('kubectl logs -n shop deployment/payments', 'LOG_LEVEL is debug');
  });

  test('a user with a certificate reads through port-forward', async () => {
    const [forward, get] = block(mainPage, 'Connect', 2).split('\n');
    await node.run(`${block(mainPage, 'Connect')}export -p | grep ENV_CLI_ > ~/alice.sh`);
    await node.start(forward!).waitFor('Forwarding from');
    expect(await node.run(`. ~/alice.sh; ${get!}`)).toContain('LOG_LEVEL');
  });

  test('the command line in each member works while DNS is down', async () => {
    const drop = 'for protocol in udp tcp; do iptables -I INPUT -p $protocol --dport 53 -j DROP; done';
    await node.run(drop);
    try {
      for (const id of [1, 2, 3])
        expect(await node.run(`kubectl exec main-${id}-0 -- env-cli get shop/payments LOG_LEVEL`)).toBe('debug\n');
    } finally {
      await node.run(drop.replace('-I', '-D'));
    }
    await reported('main', 'Ready', 'Running');
  });

  test('an upgrade restarts all members, and the Store reports only Rolling meanwhile', async () => {
    // The sidecar below needs this option.
    const option = `--set-json 'store.options={"security.client_certificates":"optional"}'`;
    const [command] = block(mainPage, 'Upgrade').split('\n');
    const reasons = await reasonsOfRoll('main', `${command!} ${option}`);
    expect(reasons.filter((reason) => reason !== 'Applying')).toEqual(['Running', 'Rolling', 'Running']);
    const images = await node.run(`kubectl get pods -l env-cli.io/role=voter -o jsonpath='{.items[*].spec.containers[0].image}'`);
    expect(images.split(' ').map((image) => image.split(':')[1])).toEqual([upgradeTag, upgradeTag, upgradeTag]);
  });

  test('the sidecar delivers a variable and its change with the token of a service account', async () => {
    const connected = '. ~/alice.sh; export ENV_CLI_ENDPOINT=localhost:7372; cd ~/env-cli-certs';
    await node.start('kubectl port-forward service/main-api 7372:7371').waitFor('Forwarding from');
    await node.run(`${connected}; ln -s /src/deploy .\n${block('docs/security/identities.md', 'A Kubernetes workload', 2)}`);
    const following = node.start(`${connected}\n${block('docs/programs/agent.md', 'A sidecar on Kubernetes')}`);
    const logged = async (line: string): Promise<void> => {
      await eventually(line, () => following.output.includes(line) || !following.isRunning, waitMsMax);
      expect(following.output).toContain(line);
    };
    await logged('LOG_LEVEL is info');
    await node.run('kubectl exec service/main-api -- env-cli set payments/prod LOG_LEVEL=debug');
    await logged('LOG_LEVEL is debug');
    await node.run('kubectl delete -n payments deployment api --wait=false');
  });

  test('a backup on request can be copied out of its volume and into it', async () => {
    expect(await node.run(block(storePage, 'Backups', 2))).toMatch(/Created main\.\S+\.backup and restored it/);
    await node.run('kubectl apply -f -', block(storePage, 'Backups', 3));
    const [wait, copyOut, copyIn] = block(storePage, 'Backups', 4).split('\n');
    await node.run(`${wait!}\n${copyOut!}\ncd; cp "$(ls backups/main.*.backup | tail -n 1)" monday.backup\n${copyIn!}`);
    await node.run(`kubectl exec files -- sh -c 'rm /backups/main.*.backup'; kubectl delete pod files --now`);
  });

  test('a rotation of the master key keeps the secrets, and the Secret can be put back from the copy', async () => {
    await node.run(block(storePage, 'Rotate the master key'));
    await eventually('the new key in all pods', () => node.run(block(storePage, 'Rotate the master key', 2)), waitMsMax, 10_000);
    await node.run('mv ~/env-cli-master.new.key ~/env-cli-master.key; kubectl delete secret main-master-key');
    await reported('main', 'Ready', 'MasterKeyMissing');
    await node.run(/To put it back, run `(.*?)`/.exec(readFileSync(storePage, 'utf8'))![1]!);
    await reported('main', 'Ready', 'Running');
    expect(await node.run(stripeKey)).toBe('example\n');
  });

  test('a restore lists the files if none matches, and then restores the named file to three members', async () => {
    await node.run('kubectl exec service/main-api -- env-cli set shop/payments LOG_LEVEL=after-the-backup');
    // `latest` would match the backup that follows the rotation of the master key.
    await node.run(upgrade('--set store.restoreFrom.file=friday.backup'));
    await reported('main', 'Ready', 'RestoreWaits');
    await node.run('kubectl delete sts -l env-cli.io/store=main');
    expect((await reported('main', 'Ready', 'RestoreFailed')).message).toMatch(/No file matches .* contains: .*monday\.backup/);
    await node.run(upgrade('--set store.restoreFrom.file=monday.backup'));
    await reported('main', 'Ready', 'Running');
    expect(await node.run(`kubectl get store main -o jsonpath='{.status.voters}'`)).toBe('3');
    expect(await node.run(stripeKey)).toBe('example\n');
    await prints(`kubectl get secret -n shop payments -o go-template='{{.data.LOG_LEVEL | base64decode}}'`, 'debug');
    expect(await node.run('kubectl logs -l app.kubernetes.io/name=env-cli-operator --tail=-1')).not.toContain('--join');
  });

  test('a Store of one member reports only Rolling during its restart', async () => {
    await node.run('kubectl apply -f -', block(storePage, 'Start', 2).replace('members: 1', smallStore));
    await reported('staging', 'Ready', 'Running');
    const reasons = await reasonsOfRoll('staging', patch('staging', { podAnnotations: { restart: 'once' } }));
    expect(reasons.filter((reason) => reason !== 'Applying')).toEqual(['Running', 'Rolling', 'Running']);
  });

  test('on a small volume, the quota refuses writes before the volume is full', async () => {
    expect((await reported('staging', 'QuotaSized', 'FollowsVolumes')).message).toBe('The quota is 16MiB.');
    await expect(node.run(largeImport)).rejects.toThrow('the quota is 16777216 bytes');
    await reported('staging', 'Ready', 'Running');
    expect(await node.run(`kubectl get pod staging-1-0 -o jsonpath='{.status.containerStatuses[0].restartCount}'`)).toBe('0');
  });

  test('a full volume is reported as DiskFull, and the member returns with its data when the volume has grown', async () => {
    await node.run('kubectl exec staging-1-0 -- env-cli cluster quota 1GiB');
    await reported('staging', 'QuotaSized', 'SetByAdministrator');
    await node.run('kubectl exec staging-1-0 -- env-cli set kept VALUE=yes --create');
    await node.start(largeImport).exited;
    expect((await reported('staging', 'Ready', 'DiskFull')).message).toBe('The volume of member 1 is full. Raise storage.size.');
    await node.run('mount -o remount,size=1g /volumes/small-1');
    await reported('staging', 'Ready', 'Running');
    expect(await node.run('kubectl exec staging-1-0 -- env-cli get kept VALUE')).toBe('yes\n');
  });
});
