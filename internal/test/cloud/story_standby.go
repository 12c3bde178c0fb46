package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// pairedTopic gets records before the pairing, and after each move.
const pairedTopic = "paired"

// pair is what the story knows of the second region.
type pair struct {
	region string
	sides  map[string]*side // as story.sides
	acked  int              // records of pairedTopic
}

var planned = regexp.MustCompile(`Plan: \d+ to add, \d+ to change, (\d+) to destroy`)

// addStandby follows the manual in a running cluster.
func (s *story) addStandby(ctx context.Context) error {
	if _, err := s.shell(ctx, "isthmus topic create "+pairedTopic+" --share orders --partitions 12"); err != nil {
		return err
	}
	if err := s.writeAndReadAll(ctx, s.sides); err != nil {
		return err
	}
	if err := s.nameRecoveryRole(ctx); err != nil {
		return err
	}
	lines, err := s.commands(operations, "Add a second region")
	if err != nil {
		return err
	}
	said, err := s.shell(ctx, strings.Join(lines, "\n"))
	if err != nil {
		return err
	}
	plans := planned.FindAllStringSubmatch(said, -1)
	if len(plans) == 0 {
		return fmt.Errorf("the apply has shown no plan:\n%s", lastLines(said, 30))
	}
	for _, plan := range plans {
		if fmt.Fprintln(s.progress, plan[0]); plan[1] != "0" {
			return fmt.Errorf("the second region must destroy and replace nothing: %s", plan[0])
		}
	}
	if err := s.awaitTick(ctx, s.pair.region); err != nil {
		return err
	}
	if err := s.auditBucket(ctx, "isthmus-"+s.production.id+"-"+s.pair.region, s.pair.region); err != nil {
		return fmt.Errorf("the second bucket: %w", err)
	}
	if err := s.writeAndReadAll(ctx, s.sides); err != nil {
		return err
	}
	return s.planIsEmpty(ctx)
}

// awaitTick waits until the cluster has no problem, and knows that it could fail over to a region.
func (s *story) awaitTick(ctx context.Context, region string) error {
	tick := regexp.MustCompile(`✓ A failover to \S+` + region + ` would lose`)
	return s.await(ctx, func() error {
		status, err := s.shell(ctx, "isthmus status")
		if err == nil && !tick.MatchString(status) {
			err = fmt.Errorf("status has no tick for %s:\n%s", region, status)
		}
		return err
	})
}

// writeAndReadAll lets production write more. Then analytics must read as many records as were ever acknowledged.
func (s *story) writeAndReadAll(ctx context.Context, sides map[string]*side) error {
	wrote, err := s.bench(ctx, sides["production"], "produce", "--topic", pairedTopic, "--rate", "50", "--warmup", "0s", "--for", "3s")
	if s.pair.acked += wrote.Acked; err != nil {
		return err
	}
	read, err := s.bench(ctx, sides["analytics"], "fetch", "--topic", pairedTopic, "--for", s.timeout.String())
	if err == nil && (wrote.Acked == 0 || read.Consumed != s.pair.acked) {
		err = fmt.Errorf("%d records were acknowledged, the last %d just now, and analytics reads %d", s.pair.acked, wrote.Acked, read.Consumed)
	}
	fmt.Fprintf(s.progress, "analytics reads %d records in %s\n", read.Consumed, sides["analytics"].config.Region)
	return err
}

// switchRegions goes to the second region. There, the example's client must work too.
func (s *story) switchRegions(ctx context.Context) error {
	if err := s.findStandbySides(ctx); err != nil {
		return err
	}
	if err := s.move(ctx, "Switch regions", s.pair.sides, s.region); err != nil {
		return err
	}
	// A partner's agents keep the region of their invitation, whose STS these control nodes can't reach.
	if _, err := s.shell(ctx, "isthmus whoami --login-region "+s.region); err != nil {
		return err
	}
	if err := s.seeARecord(ctx); err != nil {
		return err
	}
	return s.planIsEmpty(ctx)
}

func (s *story) switchBack(ctx context.Context) error {
	return s.move(ctx, "Switch back", s.sides, s.pair.region)
}

// move follows a section that switches to some sides. These must serve before its apply, because Terraform can't apply in an outage.
func (s *story) move(ctx context.Context, section string, to map[string]*side, leftRegion string) error {
	lines, err := s.commands(operations, section)
	if err != nil {
		return err
	}
	profiles, err := s.recoveryProfile(ctx)
	if err != nil {
		return err
	}
	// The first two commands switch, and choose the context.
	if _, err := s.shell(ctx, "AWS_SHARED_CREDENTIALS_FILE="+shell.Quote(profiles)+" "+lines[0]); err != nil {
		return fmt.Errorf("the recovery role can't switch: %w", err)
	}
	if _, err := s.shell(ctx, lines[1]); err != nil {
		return err
	}
	if err := s.awaitTick(ctx, leftRegion); err != nil {
		return err
	}
	if err := s.writeAndReadAll(ctx, to); err != nil {
		return fmt.Errorf("before the apply: %w", err)
	}
	if _, err := s.shell(ctx, strings.Join(lines[2:], "\n")); err != nil {
		return err
	}
	return s.writeAndReadAll(ctx, to)
}

// findStandbySides reads where clients run in the second region.
func (s *story) findStandbySides(ctx context.Context) error {
	text, err := s.shell(ctx, "terraform output -json standby_clients")
	if err != nil {
		return err
	}
	var clients map[string]clientTasks
	err, s.pair.sides = json.Unmarshal([]byte(text), &clients), map[string]*side{}
	for name, first := range s.sides {
		s.pair.sides[name] = &side{account: first.in(s.pair.region), clientTasks: clients[name], bootstrap: first.bootstrap}
	}
	return err
}

// checkStandbyRegion refuses what the example would refuse only after the first region exists.
func (s *story) checkStandbyRegion() error {
	if s.pair.region = strings.ToLower(strings.TrimSpace(s.pair.region)); s.pair.region == "" {
		return nil
	}
	if s.ami != "" || s.pair.region == s.region || s.pair.region == s.analyticsRegion {
		return errors.New("-standby-region needs a region of its own, and can't have -ami")
	}
	return nil
}
