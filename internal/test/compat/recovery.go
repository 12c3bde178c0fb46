package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const backupName = "control.backup"

// withoutJournal are the records of versions that kept no journal. They had no backups either.
var withoutJournal = []string{"668833f", "690e28d"}

// recoveries are the ways to continue with a release's cluster that has no data directory.
var recoveries = []opening{
	{name: "journal", archive: clusterFile, storage: onDisk, restore: []string{}},
	{name: "backup", archive: backupFile, storage: onDiskWithKey, restore: []string{backupName}},
	{name: "diskless journal", archive: disklessFile, storage: diskless},
	{name: "diskless journal restored to a disk", archive: disklessFile, storage: onDiskWithKey, restore: []string{}},
}

// storeBackup has the program write a backup into the folder of a record. The archived bucket has lost its journal, which is
// when a backup is needed.
func (p program) storeBackup(ctx context.Context, record string) error {
	backUp := func(c *cluster) error {
		_, err := c.operator(ctx, "control backup "+backupName)
		return err
	}
	return p.store(ctx, filepath.Join(record, backupFile), onDiskWithKey, []string{keyFile, backupName}, backUp, func(c *cluster) error {
		if err := c.stop(); err != nil {
			return err
		}
		journal := filepath.Join(c.dir, "bucket/isthmus/meta/1/journal")
		if _, err := os.Stat(journal); err != nil {
			return err
		}
		return os.RemoveAll(journal)
	})
}

// storeDiskless has the program write a diskless cluster into the folder of a record. The control node crashes, so its journal
// ends without a clean stop, unlike that of storeCluster.
func (p program) storeDiskless(ctx context.Context, record string) error {
	nothing := func(*cluster) error { return nil }
	return p.store(ctx, filepath.Join(record, disklessFile), diskless, []string{keyFile}, nothing, func(c *cluster) error {
		c.running = slices.Delete(c.running, 0, 1) // the control node
		defer c.control.Kill()
		return c.stop()
	})
}

// restore replaces the data directory in dir, if there is one, by what control restore builds. It returns the suspended groups. Only a
// backup may have any, because the recorded journals are synchronous or end with a clean stop.
func (p program) restore(ctx context.Context, dir string, o opening) (suspended []string, err error) {
	if err := os.RemoveAll(filepath.Join(dir, "control")); err != nil {
		return nil, err
	}
	args := slices.Concat([]string{"control", "restore", "--bucket", bucketURL, "--output", "json"}, o.storage, o.restore)
	a, err := p.run(ctx, dir, []string{keepOffsets}, args...)
	if err != nil {
		return nil, err
	}
	if a.code != 0 {
		return nil, fmt.Errorf("exit code %d: %s", a.code, strings.TrimSpace(a.stderr))
	}
	var report struct {
		Complete  bool
		Suspended []string
	}
	if err := json.Unmarshal([]byte(a.stdout), &report); err != nil {
		return nil, fmt.Errorf("read its report: %w", err)
	}
	if report.Complete == (o.archive == backupFile) {
		return nil, fmt.Errorf("its report says complete: %t", report.Complete)
	}
	return report.Suspended, nil
}
