package agent

import (
	"context"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/iam/clouds/machine"
)

const (
	// zoneAuto is the value of --zone that asks the platform.
	zoneAuto = "auto"
	// taskMark stands for the id of the ECS task in an advertised address.
	taskMark = "{task}"
)

// AskPlatform replaces the zone auto, and {task} in advertised addresses, by what the platform says. Call it before Start.
func (c *Config) AskPlatform(ctx context.Context) (err error) {
	if strings.EqualFold(strings.TrimSpace(c.Zone), zoneAuto) {
		if c.Zone, err = machine.AWSZone(ctx); err != nil {
			return fmt.Errorf("--zone auto: %w (it works on ECS and EC2; elsewhere, name the zone)", err)
		}
	}
	addresses := []*string{&c.Advertise}
	for i := range c.Listeners {
		addresses = append(addresses, &c.Listeners[i].Advertise)
	}
	for _, address := range addresses {
		lower := strings.ToLower(*address) // DNS ignores letter case
		if !strings.Contains(lower, taskMark) {
			continue
		}
		task, err := machine.ECSTask(ctx)
		if err != nil {
			return fmt.Errorf("advertise %s: %w", *address, err)
		}
		*address = strings.ReplaceAll(lower, taskMark, task.ID)
	}
	return nil
}
