package raft

type Report struct {
	RaftID  string
	Address string
	Last    uint64
	Rules   uint32
	Listens string
	Agents  []string
	Places  map[string]string
}
