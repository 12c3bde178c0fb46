package desk

import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import coordinator "github.com/isthmusdata/isthmus/control/coordinator"
import grouplog "github.com/isthmusdata/isthmus/control/grouplog"

type Answer = grouplog.Answer

type Batch = grouplog.Batch

type Desk = grouplog.Log

func Members(g control.Group) ([]*controlpb.GroupMember, error) { panic(0) }

func New(cfg coordinator.Config, lost func(group string, code int16, err error)) *Desk { panic(0) }
