package raft

type Report struct {
	RaftID  string
	Address string
	Last    uint64
	Rules   uint32
}
