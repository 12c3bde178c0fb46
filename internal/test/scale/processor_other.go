//go:build !linux

package scale

import "time"

var started = time.Now()

func processorTime() time.Duration { return time.Since(started) }
