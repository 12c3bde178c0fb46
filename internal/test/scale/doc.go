// Package scale simulates clusters that are too big for a test machine, in virtual time: a thousand agents, a hundred
// thousand partitions, 10 GiB/s. It shows what becomes a bottleneck first, and by how much.
//
// The parts that decide are real: each agent's produce.Writer, the manifests, the control plane's State with every command
// in order, its hub of watches, the messages of watches, snapshots and their restoration, and the keys of objects. Simulated
// are the network, the time of a PUT (lognormal, as latency=s3-standard), and the leader's log and processor, both as a
// queue. A seed always gives the same Report, except for Measured, which is the time that this machine needed for the real
// parts.
//
// One simulated byte stands for ByteScale bytes of the cluster: batches have real headers and little data, and segments are
// sealed at a size as much smaller. So each length in a manifest takes one byte less than in a real cluster.
package scale
