package server

import (
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// WatchMessage returns the message in which a watch sends events. The scale simulation measures its size.
func WatchMessage(events []segment.Event) proto.Message { return encodeEvents(events) }

// CommitMessage returns the message that answers a commit, for the same purpose.
func CommitMessage(r segment.Reply) proto.Message { return encodeReply(r) }
