package server

import (
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// WatchMessage returns the message in which a watch sends events. The scale simulation measures its size.
func WatchMessage(events []segment.Event, reaches map[topic.ID]control.Reach) proto.Message {
	return encodeEvents(events, reaches)
}

// CommitMessage returns the message that answers a commit, for the same purpose.
func CommitMessage(r segment.Reply) proto.Message { return encodeReply(r) }
