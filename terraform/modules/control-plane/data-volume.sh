#!/bin/sh
# Mounts the volume of the control plane's log, and formats it if it is empty. EC2 attaches the volume after the
# machine has started, under a name that depends on the type of the machine, so this waits for it.
#   data-volume.sh VOLUME-ID FOLDER
set -eu
id=$1 folder=$2 devices=${DEVICES:-/dev}

# On Nitro the volume has a link by its id, without the dash. Older types have the name that it was attached by.
find_device() {
  for device in "$devices/disk/by-id/nvme-Amazon_Elastic_Block_Store_$(echo "$id" | tr -d -)" "$devices/xvdf" "$devices/sdf"; do
    if [ -e "$device" ]; then
      echo "$device"
      return 0
    fi
  done
  return 1
}

waited=0
until device=$(find_device); do
  if [ "$waited" -ge "${PATIENCE:-600}" ]; then
    echo "data-volume.sh: volume $id is not attached after $waited s" >&2
    exit 1
  fi
  sleep 1
  waited=$((waited + 1))
done

# blkid exits with 2 when it finds nothing on the device. Any other failure is not a reason to format it.
status=0
blkid -p "$device" >/dev/null || status=$?
case $status in
  0) ;;
  2) mkfs.xfs "$device" ;;
  *) echo "data-volume.sh: cannot tell what is on $device (blkid: $status), so it is left as it is" >&2; exit 1 ;;
esac

fstab=${FSTAB:-/etc/fstab}
if ! grep -q " $folder " "$fstab"; then
  echo "UUID=$(blkid -p -s UUID -o value "$device") $folder xfs defaults,nofail,x-systemd.device-timeout=600 0 2" >>"$fstab"
fi
mkdir -p "$folder"
mountpoint -q "$folder" || mount "$folder"
