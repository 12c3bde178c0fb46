package iam

const Control Role = "control"

const Fetch Role = "fetch"

const Jobs Role = "jobs"

func ParseRole(s string) (Role, error) { panic(0) }

const Produce Role = "produce"

type Role string

func Roles() []Role { panic(0) }
