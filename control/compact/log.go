package compact

// Log is what a log compaction can work on in a partition: everything that is old enough. Times are Unix milliseconds.
type Log struct {
	Run
	// Dirty is how many bytes may repeat earlier keys, and Since when the first of them was committed.
	Dirty int64
	Since int64
	// Last is when the last log compaction ended.
	Last int64
	// From the topic's config. Retention is that of tombstones.
	DirtyRatio        float64
	MaxLag, Retention int64
}

// Due reports whether a partition needs a log compaction: much of it is new, a record has waited for as long as it may, or
// tombstones can be removed. If it has too many entries, its segments are merged first.
func (l *Log) Due(c *Config, now int64) bool {
	if l.Entries > MaxInputs {
		return false
	}
	if l.Tombstones > 0 && now-l.Last >= max(c.Wait.Milliseconds(), l.Retention) {
		return true
	}
	waited := now - l.Since
	if l.Dirty == 0 || now-l.Last < min(c.Wait.Milliseconds(), l.MaxLag) {
		return false
	}
	return waited >= l.MaxLag || (waited >= c.Wait.Milliseconds() && float64(l.Dirty) >= l.DirtyRatio*float64(l.Bytes))
}

// maxLogs bounds the partitions of a task.
const maxLogs = 1000

// ChooseLogs divides partitions that need a log compaction into tasks. A task has several small partitions, whose records become one segment.
func ChooseLogs(c *Config, logs []Log, now int64) (tasks []Task) {
	var t Task
	bytes, entries := int64(0), 0
	for i := range logs {
		l := &logs[i]
		if len(t.Runs) == maxLogs || (len(t.Runs) > 0 && (bytes+l.Bytes > c.TaskBytes || entries+l.Entries > MaxInputs)) {
			tasks = append(tasks, t)
			t, bytes, entries = Task{}, 0, 0
		}
		t.Log, t.After, t.Until = true, -1, now
		t.Runs = append(t.Runs, l.Run)
		bytes, entries = bytes+l.Bytes, entries+l.Entries
	}
	if len(t.Runs) > 0 {
		tasks = append(tasks, t)
	}
	return tasks
}

// MaxInputs bounds the index entries of a task, and so the size of its messages.
const MaxInputs = 1 << 16
