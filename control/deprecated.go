package control

import "github.com/isthmusdata/isthmus/control/controlpb"

// CallWalls is the old name of CallAccessConfig.
//
// Deprecated: Use CallAccessConfig.
const CallWalls = CallAccessConfig

// Walls is the old name of AccessVersion.
//
// Deprecated: Use AccessVersion.
func (s *State) Walls() uint64 { return s.AccessVersion() }

// DescribeWalls is the old name of DescribeAccessConfig.
//
// Deprecated: Use DescribeAccessConfig.
func (s *State) DescribeWalls() *controlpb.WallsResponse { return s.DescribeAccessConfig() }
