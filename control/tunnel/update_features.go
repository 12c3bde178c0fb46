package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// updateFeatures answers UpdateFeatures.
//
// Features follow the version of the control nodes. Setting a feature to the level that it has succeeds. Any other level gets
// INVALID_UPDATE_VERSION (95), which as in Kafka fails the whole request.
func (t *Tunnel) updateFeatures(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.UpdateFeaturesRequest)
	resp := kmsg.NewPtrUpdateFeaturesResponse()
	var refused *fault
	if err := t.backend.View(ctx, func(s *control.State) { refused = t.authorizeCluster(s, c) }); err != nil {
		return nil, err
	}
	levels := map[string]int16{}
	for _, f := range wire.Features(func(key int16) bool { _, served := t.apis[key]; return served }) {
		levels[f.Name] = f.Level
	}
	for _, u := range req.FeatureUpdates {
		if refused == nil {
			refused = checkUpdate(u, levels[u.Feature], req.Version)
		}
		resp.Results = append(resp.Results, kmsg.UpdateFeaturesResponseResult{Feature: u.Feature})
	}
	if refused != nil {
		resp.ErrorCode, resp.ErrorMessage, resp.Results = refused.code, refused.message(), nil
	}
	return resp, nil
}

func checkUpdate(u kmsg.UpdateFeaturesRequestFeatureUpdate, level, version int16) *fault {
	var why string
	switch {
	case version > 0 && (u.UpgradeType < 1 || u.UpgradeType > 3):
		why = fmt.Sprintf("The upgrade type %d is unknown.", u.UpgradeType)
	case u.MaxVersionLevel != level:
		why = fmt.Sprintf("It has level %d, and only an upgrade of isthmus changes that.", level)
	default:
		return nil
	}
	return &fault{kafka.InvalidUpdateVersion, fmt.Sprintf("Invalid update version %d for feature %s. %s", u.MaxVersionLevel, safe(u.Feature), why)}
}
