package check

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// volumeStubs replace the programs that need a real device. blkid answers by what the device's file holds.
var volumeStubs = map[string]string{
	"blkid": `for device; do :; done
case "$(cat "$device")" in "") exit 2 ;; broken) exit 4 ;; esac
case "$*" in *UUID*) cat "$device" ;; esac`,
	"mkfs.xfs":   `echo "mkfs $1" >>"$CALLS"; echo made >"$1"`,
	"mount":      `echo "mount $1" >>"$CALLS"`,
	"mountpoint": `exit 1`,
	"sleep":      `cp -r "$LATE"/. "$DEVICES" 2>/dev/null; true`,
}

// TestDataVolume runs the script that mounts the control plane's log: an empty volume is formatted, another never.
func TestDataVolume(t *testing.T) {
	const link = "disk/by-id/nvme-Amazon_Elastic_Block_Store_vol0abc"
	for _, c := range []struct {
		name, device, content string
		late                  bool
		calls, fstab, fault   string
	}{
		{name: "empty", device: link, calls: "mkfs DEVICE,mount FOLDER", fstab: "UUID=made FOLDER xfs"},
		{name: "attached late", device: link, late: true, calls: "mkfs DEVICE,mount FOLDER", fstab: "UUID=made FOLDER xfs"},
		{name: "with a log", device: link, content: "old", calls: "mount FOLDER", fstab: "UUID=old FOLDER xfs"},
		{name: "older type of machine", device: "xvdf", content: "old", calls: "mount FOLDER", fstab: "UUID=old FOLDER xfs"},
		{name: "unreadable", device: link, content: "broken", fault: "cannot tell what is on"},
		{name: "another volume", device: "disk/by-id/nvme-Amazon_Elastic_Block_Store_vol0def", content: "old", fault: "vol-0abc is not attached"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			at := func(parts ...string) string { return filepath.Join(append([]string{dir}, parts...)...) }
			write := func(text string, mode os.FileMode, parts ...string) {
				if err := os.MkdirAll(filepath.Dir(at(parts...)), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(at(parts...), []byte(text), mode); err != nil {
					t.Fatal(err)
				}
			}
			for name, body := range volumeStubs {
				write("#!/bin/sh\n"+body+"\n", 0o755, "bin", name)
			}
			write("", 0o644, "fstab")
			write("", 0o644, "calls")
			place := "dev"
			if c.late {
				place = "late"
			}
			write(c.content, 0o644, place, c.device)
			if err := os.MkdirAll(at("dev"), 0o755); err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("sh", "../../modules/control-plane/data-volume.sh", "vol-0abc", at("log"))
			cmd.Env = append(os.Environ(), "PATH="+at("bin")+":"+os.Getenv("PATH"), "DEVICES="+at("dev"), "LATE="+at("late"),
				"FSTAB="+at("fstab"), "CALLS="+at("calls"), "PATIENCE=3")
			out, err := cmd.CombinedOutput()
			if (err != nil) != (c.fault != "") || !strings.Contains(string(out), c.fault) {
				t.Fatalf("%v: %s", err, out)
			}
			names := strings.NewReplacer(at("dev", c.device), "DEVICE", at("log"), "FOLDER")
			calls, err := os.ReadFile(at("calls"))
			if err != nil {
				t.Fatal(err)
			}
			if got := names.Replace(strings.Join(strings.Fields(strings.ReplaceAll(string(calls), " ", "~")), ",")); strings.ReplaceAll(got, "~", " ") != c.calls {
				t.Errorf("it does %q, not %q", got, c.calls)
			}
			fstab, err := os.ReadFile(at("fstab"))
			if err != nil {
				t.Fatal(err)
			}
			if got := names.Replace(string(fstab)); !strings.HasPrefix(got, c.fstab) || (c.fstab == "") != (got == "") {
				t.Errorf("fstab: %q", got)
			}
		})
	}
}
