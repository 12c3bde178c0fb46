#!/usr/bin/env bash
# Tests buckets in folders on NFS: starts a virtual machine whose kernel has an NFS server and two mounts of its folder, and runs the
# tests of internal/objstore/filestore there. The machine has no network and needs no virtualization by the processor.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh
dir=$cache/nfs
lock "$dir"

scripts/apt.sh qemu-system-x86 busybox-static cpio kmod
if [ ! -e "$dir/complete" ]; then
  rm -rf "$dir"
  mkdir -p "$dir/debs" "$dir/root"
  kernel=$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends:/ {print $2; exit}')
  (cd "$dir/debs" && apt-get -q -o APT::Sandbox::User=root download "$kernel" nfs-kernel-server nfs-common libtirpc3 libnfsidmap1 libevent-core-2.1-7 libwrap0 keyutils)
  for deb in "$dir"/debs/*.deb; do dpkg -x "$deb" "$dir/root"; done
  rm -r "$dir/debs"
  touch "$dir/complete"
fi

root=$dir/root
version=$(ls "$root/lib/modules")
depmod -b "$root" "$version"
disk=$dir/disk # the files of the machine
rm -rf "$disk"
mkdir -p "$disk"/{bin,sbin,lib64,lib/x86_64-linux-gnu,modules,etc,proc,sys,dev,tmp,srv,run,mnt/a,mnt/b,var/lib/nfs}
cp "$(command -v busybox)" "$disk/bin/"
for name in nfs nfsv4 nfsd; do
  modprobe -d "$root" -S "$version" --show-depends "$name"
done | awk '$1 == "insmod" && !seen[$2]++ {print $2}' >"$dir/modules"
while read -r module; do
  cp "$module" "$disk/modules/"
  basename "$module"
done <"$dir/modules" >"$disk/modules/order"
for program in sbin/mount.nfs usr/sbin/exportfs usr/sbin/rpc.nfsd usr/sbin/rpc.mountd; do
  cp "$root/$program" "$disk/sbin/"
  LD_LIBRARY_PATH=$root/usr/lib/x86_64-linux-gnu:$root/lib/x86_64-linux-gnu ldd "$root/$program" | grep -oE '/[^ ]+' |
    while read -r library; do cp -nL "$library" "$disk/lib/x86_64-linux-gnu/"; done
done
cp -L /lib64/ld-linux-x86-64.so.2 "$disk/lib64/"
printf 'nfs 2049/tcp\nsunrpc 111/tcp\n' >"$disk/etc/services"
printf 'tcp 6 TCP\nudp 17 UDP\n' >"$disk/etc/protocols"
echo '/srv 127.0.0.1(rw,sync,no_root_squash,fsid=0,insecure,no_subtree_check)' >"$disk/etc/exports"
CGO_ENABLED=0 go test -c -tags e2e -o "$disk/filestore.test" ./internal/objstore/filestore

cat >"$disk/init" <<'INIT'
#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin:/sbin
mount -t proc proc /proc
mount -t devtmpfs dev /dev
mount -t tmpfs tmpfs /srv
mount -t tmpfs tmpfs /tmp
while read -r module; do insmod "/modules/$module"; done </modules/order
ip link set lo up
mount -t nfsd nfsd /proc/fs/nfsd
touch /var/lib/nfs/etab /var/lib/nfs/rmtab
echo 10 >/proc/fs/nfsd/nfsv4leasetime # else the server waits 90 s for clients of its last start
echo 10 >/proc/fs/nfsd/nfsv4gracetime
exportfs -ra
rpc.mountd -N 3
rpc.nfsd -N 3 -V 4.2 4
mount.nfs 127.0.0.1:/ /mnt/a -o vers=4.2
mount.nfs 127.0.0.1:/ /mnt/b -o vers=4.2,nosharecache # a cache of its own, as on another machine
ISTHMUS_FILESTORE_NFS=/mnt/a,/mnt/b /filestore.test -test.run '^TestNFSInside$' -test.v -test.timeout 20m
poweroff -f
INIT
chmod +x "$disk/init"
(cd "$disk" && find . | cpio -o -H newc --quiet | gzip -1) >"$dir/disk.gz"

timeout 1500 qemu-system-x86_64 -accel tcg -cpu max -m 1024 -nographic -no-reboot -net none -kernel "$root/boot/vmlinuz-$version" \
  -initrd "$dir/disk.gz" -append 'console=ttyS0 quiet panic=-1' </dev/null | tr -d '\r' | grep --line-buffered -v '^=== ' | tee "$dir/log"
grep -q '^--- PASS: TestNFSInside ' "$dir/log" || { echo "nfs.sh: the tests did not pass" >&2; exit 1; }
