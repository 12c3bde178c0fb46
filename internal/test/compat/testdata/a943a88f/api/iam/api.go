package iam

import time "time"

const Control Role = "control"

const Fetch Role = "fetch"

const Jobs Role = "jobs"

func ParseRole(s string) (Role, error) { panic(0) }

const Produce Role = "produce"

type Role string

func Roles() []Role { panic(0) }

const Table Role = "table"

type TableScope struct {
	Topic  string
	Prefix bool
	Until  time.Time
}

func (TableScope) Below() string                { panic(0) }
func (TableScope) Covers(other TableScope) bool { panic(0) }
