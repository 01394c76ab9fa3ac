#!/bin/sh
# Process 1 of the node. A kubelet writes kernel settings, and removes cgroups and mounts that it does not know.
# This script therefore builds a root directory in which the kubelet can reach none of those of the machine. Any failure ends it.
set -eu
[ $$ = 1 ] || { echo 'isolate.sh must be process 1 of new namespaces' >&2; exit 1; }
root=$1/root
# The process id outside of the namespace, because /proc is still that of the machine.
read -r pid _ </proc/self/stat

mount --bind "$root" "$root"
mkdir -p "$root/usr" "$root/src"
mount --bind -o ro /usr "$root/usr"
mount --bind -o ro . "$root/src"
(IFS=:; for tool in $TOOLS; do mount --bind -o ro,X-mount.mkdir "$tool" "$root$tool"; done)
cd "$root"
mkdir -p dev etc old proc root run sys tmp var/lib var/log
for name in bin sbin lib lib64; do ln -s "usr/$name" "$name"; done
ln -s /run var/run
mount -t tmpfs tmpfs run
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
echo 'root:x:0:0::/root:/bin/sh' >etc/passwd
echo 'root:x:0:' >etc/group
echo '127.0.0.1 localhost' >etc/hosts

mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do cp -a "/dev/$device" dev/; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s null dev/kmsg
ln -s /proc/self/fd dev/fd

mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
# In the new cgroup namespace, each mount shows only the cgroup of the node.
for cgroup in $CGROUPS; do
  controllers=$(echo "$cgroup" | cut -d/ -f5)
  mkdir "sys/fs/cgroup/$controllers"
  mount -t cgroup -o "$controllers" cgroup "sys/fs/cgroup/$controllers"
done

# Only the settings of the network belong to the namespaces of the node.
for path in sys sysrq-trigger irq bus; do
  if [ -e "proc/$path" ]; then mount --bind -o ro "proc/$path" "proc/$path"; fi
done
mount --bind proc/sys/net proc/sys/net
mount -o remount,bind,rw proc/sys/net
for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
  cat "proc/sys/$setting" >"run/${setting##*/}"
  mount --bind "run/${setting##*/}" "proc/sys/$setting"
done

pivot_root . old
cd /
umount --lazy /old
rmdir /old
mount --make-rshared /

hostname node
ip link set lo up
# The address of a bridge would otherwise change with its ports. There is no default route, so no packet has a way out.
ip link add cni0 address 02:00:0a:f4:00:01 type bridge
ip address add 10.244.0.1/24 dev cni0
ip link set cni0 up
ip route add 10.96.0.0/16 dev cni0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables

# Each command on the node starts through this file. It exists in no other root directory.
printf '#!/bin/sh\ncd /src && exec "$@"\n' >/isolated
chmod +x /isolated
echo "$pid"
# No exec: the shell collects the orphans of the node while it waits.
cat >/dev/null
