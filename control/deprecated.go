package control

import "github.com/isthmusdata/isthmus/control/controlpb"

// CallWalls is CallAccessConfig.
//
// Deprecated: Use CallAccessConfig.
const CallWalls = CallAccessConfig

// Walls is AccessVersion.
//
// Deprecated: Use AccessVersion.
func (s *State) Walls() uint64 { return s.AccessVersion() }

// DescribeWalls is DescribeAccessConfig.
//
// Deprecated: Use DescribeAccessConfig.
func (s *State) DescribeWalls() *controlpb.WallsResponse { return s.DescribeAccessConfig() }
