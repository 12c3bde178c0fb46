package grouplog

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// packFrom is the size above which the members of a group are packed. In large groups,
// members repeat each other's subscriptions and assignments: 1,000 subscriptions to the
// same 10,000 topics take little more space than one.
const packFrom = 16 << 10

// maxUnpacked is the maximum size of a group's members after unpacking.
const maxUnpacked = 2 << 30

var (
	packer   = must(zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(8<<20)))
	unpacker = must(zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxUnpacked)))
)

func must[T any](made T, err error) T {
	if err != nil {
		panic(err) // the options above are constants
	}
	return made
}

// storedBytes returns the size of a group in a command before packing. Shared metadata
// counts once.
func storedBytes(g *controlpb.SyncGroupCommand) int {
	n, counted := 8*len(g.GetSubscription().GetTopics()), map[*byte]bool{}
	for _, m := range g.GetMembers() {
		n += 64 + len(m.GetId()) + len(m.GetInstanceId()) + len(m.GetClientId()) + len(m.GetClientHost()) + len(m.GetAssignment())
		for _, p := range m.GetProtocols() {
			n += 16 + len(p.GetName())
			if data := p.GetMetadata(); len(data) > 0 && !counted[&data[0]] {
				counted[&data[0]] = true
				n += len(data)
			}
		}
	}
	return n
}

// pack returns the command with its members packed.
func pack(g *controlpb.SyncGroupCommand) (*controlpb.SyncGroupCommand, error) {
	all := &controlpb.GroupMembers{}
	at := map[*byte]uint32{} // index+1 in all.Metadata, by address
	for _, m := range g.GetMembers() {
		packed := &controlpb.GroupMember{
			Id: m.GetId(), InstanceId: m.GetInstanceId(), ClientId: m.GetClientId(), ClientHost: m.GetClientHost(),
			SessionTimeoutMs: m.GetSessionTimeoutMs(), RebalanceTimeoutMs: m.GetRebalanceTimeoutMs(), Assignment: m.GetAssignment(),
		}
		for _, p := range m.GetProtocols() {
			protocol := &controlpb.GroupProtocol{Name: p.GetName()}
			if data := p.GetMetadata(); len(data) > 0 {
				if at[&data[0]] == 0 {
					all.Metadata = append(all.Metadata, data)
					at[&data[0]] = uint32(len(all.Metadata))
				}
				protocol.Shared = at[&data[0]]
			}
			packed.Protocols = append(packed.Protocols, protocol)
		}
		all.Members = append(all.Members, packed)
	}
	raw, err := proto.Marshal(all)
	if err != nil {
		return nil, fmt.Errorf("pack the members of group %q: %w", g.GetGroup(), err)
	}
	return &controlpb.SyncGroupCommand{
		Group: g.GetGroup(), ProtocolType: g.GetProtocolType(), Protocol: g.GetProtocol(), Generation: g.GetGeneration(), Leader: g.GetLeader(),
		Packed: packer.EncodeAll(raw, nil), Subscription: g.GetSubscription(), AgentGroup: g.GetAgentGroup(),
	}, nil
}

// unpack reverses pack.
func unpack(packed []byte) ([]*controlpb.GroupMember, error) {
	raw, err := unpacker.DecodeAll(packed, nil)
	if err != nil {
		return nil, fmt.Errorf("unpack members: %w", err)
	}
	all := &controlpb.GroupMembers{}
	if err := proto.Unmarshal(raw, all); err != nil {
		return nil, fmt.Errorf("unpack members: %w", err)
	}
	for _, m := range all.GetMembers() {
		for _, p := range m.GetProtocols() {
			switch at := int(p.GetShared()); {
			case at > len(all.GetMetadata()):
				return nil, fmt.Errorf("unpack members: %s of member %q refers to metadata %d of %d", p.GetName(), m.GetId(), at, len(all.GetMetadata()))
			case at > 0:
				p.Metadata, p.Shared = all.GetMetadata()[at-1], 0
			}
		}
	}
	return all.GetMembers(), nil
}
