import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const namespaces = ['--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];

export const namespacesMissing: string | null =
  spawnSync('unshare', [...namespaces, 'true']).status === 0 ? null : 'it needs Linux, root and mount namespaces';

/** Keeps all writes of an installation in memory. `/etc` is a copy, because an overlay would hide the mounts of a container in it. */
const boot = `
  mount -t tmpfs tmpfs "$0"
  cp -a /etc "$0/etc"
  mount --bind "$0/etc" /etc
  mkdir -p /etc/systemd/system
  for path in /opt /usr/local/bin /var/lib; do
    mkdir -p "$0/upper$path" "$0/work$path"
    mount -t overlay overlay -o "lowerdir=$path,upperdir=$0/upper$path,workdir=$0/work$path" $path
  done
  echo ready
  cat`;

/**
 * Starts a machine with its own files and processes. The scripts `ssh` and `systemctl` beside this file reach it if the variable
 * `MACHINES` names `folder`. Returns a function that ends the machine with all its processes.
 */
export async function startMachine(folder: string, host: string): Promise<() => Promise<unknown>> {
  mkdirSync(join(folder, host));
  const machine = spawn('unshare', [...namespaces, 'sh', '-ec', boot, join(folder, host)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(machine, 'close');
  const [first] = await Promise.race([once(machine.stdout, 'data'), closed]);
  if (String(first) !== 'ready\n') throw new Error(`the machine ${host} did not start`);
  writeFileSync(join(folder, `${host}.pid`), String(machine.pid));
  return () => {
    machine.stdin.end();
    return closed;
  };
}
