// Package queuepb has the messages in which agents and the control plane talk about the queues of share groups.
package queuepb
