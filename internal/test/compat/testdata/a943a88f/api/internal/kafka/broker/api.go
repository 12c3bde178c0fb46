package broker

import time "time"

type Config struct {
	AutoCreate  bool
	CallTimeout time.Duration
	MaxPark     time.Duration
	MaxCall     int
	MaxAnswer   int
}

func (Config) Validate() error { panic(0) }
