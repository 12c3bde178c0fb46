package wire

import (
	"errors"
	"fmt"
	"time"
)

// Config limits what clients may do at one listener.
type Config struct {
	// MaxFrame is the largest Produce request in bytes.
	MaxFrame int
	// MaxOtherFrame is the largest request of any other type in bytes. It is smaller because a decoded request can take
	// forty times the memory of its frame.
	MaxOtherFrame int
	// MaxMemory limits the bytes of all requests that are being read or not yet answered.
	MaxMemory int64
	// MaxConnections limits open connections. Further ones are accepted and closed at once.
	MaxConnections int
	// MaxPending limits the connections that have yet to log in. They don't count towards MaxConnections.
	MaxPending int
	// LoginTimeout is how long a client has to log in, its TLS handshake included.
	LoginTimeout time.Duration
	// MaxReauth is how long a SASL login lasts at most (connections.max.reauth.ms). 0 means no limit.
	MaxReauth time.Duration
	// MaxInFlight limits the unanswered requests of one connection.
	MaxInFlight int
	// MaxWithProduce, if it is higher, is that limit while at most MaxInFlight of them are other than Produce, and half of the
	// memory is free.
	MaxWithProduce int
	// IdleTimeout closes a connection that has no request in flight and sends nothing.
	IdleTimeout time.Duration
	// FrameTimeout is how long a frame may take after its first byte, plus the time for its size at FrameRate. It also
	// limits a TLS handshake.
	FrameTimeout time.Duration
	// FrameRate is the slowest accepted upload, in bytes per second.
	FrameRate int
	// StallTimeout closes a connection that sends or reads nothing for this long while other requests wait for the memory
	// of its frame or its answers.
	StallTimeout time.Duration
	// WriteTimeout closes a connection whose client reads no answers for this long.
	WriteTimeout time.Duration
}

// Default returns the configuration for production.
func Default() Config {
	return Config{
		MaxFrame:       100 << 20,
		MaxOtherFrame:  16 << 20,
		MaxMemory:      256 << 20,
		MaxConnections: 20000,
		MaxPending:     4096,
		LoginTimeout:   15 * time.Second,
		MaxInFlight:    64,
		IdleTimeout:    10 * time.Minute,
		FrameTimeout:   30 * time.Second,
		FrameRate:      256 << 10,
		StallTimeout:   time.Second,
		WriteTimeout:   30 * time.Second,
	}
}

// Validate reports all problems at once.
func (c Config) Validate() error {
	var errs []error
	positive := func(name string, v int64) {
		if v <= 0 {
			errs = append(errs, fmt.Errorf("%s must be above 0, not %d", name, v))
		}
	}
	positive("max frame", int64(c.MaxFrame))
	positive("max other frame", int64(c.MaxOtherFrame))
	positive("max memory", c.MaxMemory)
	positive("max connections", int64(c.MaxConnections))
	positive("max pending", int64(c.MaxPending))
	positive("login timeout", int64(c.LoginTimeout))
	positive("max in flight", int64(c.MaxInFlight))
	positive("idle timeout", int64(c.IdleTimeout))
	positive("frame timeout", int64(c.FrameTimeout))
	positive("frame rate", int64(c.FrameRate))
	positive("stall timeout", int64(c.StallTimeout))
	positive("write timeout", int64(c.WriteTimeout))
	if c.MaxFrame > 1<<30 || c.MaxOtherFrame > 1<<30 {
		errs = append(errs, errors.New("max frame must be at most 1 GiB"))
	}
	if c.MaxMemory < int64(c.MaxFrame) {
		errs = append(errs, fmt.Errorf("max memory (%d bytes) must hold one frame of %d bytes", c.MaxMemory, c.MaxFrame))
	}
	return errors.Join(errs...)
}
