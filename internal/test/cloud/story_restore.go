package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// restore follows the manual with the company's role for emergencies. An administrator is refused, also after that role was named.
func (s *story) restore(ctx context.Context) error {
	lines, err := s.commands(operations, "Restore")
	if err != nil {
		return err
	}
	last := len(lines) - 1
	command, found := strings.CutPrefix(lines[last], "AWS_PROFILE=recovery ")
	if !found {
		return fmt.Errorf("the manual's last command is not that of the recovery role: %s", command)
	}
	if err := s.nameRecoveryRole(ctx); err != nil {
		return err
	}
	_, err = s.shell(ctx, "AWS_PROFILE="+shell.Quote(s.production.profile)+" "+command)
	if err == nil || !strings.Contains(err.Error(), "access denied") || !strings.Contains(err.Error(), "use a role of recovery_role_arns") {
		return errors.Join(errors.New("an administrator must be denied, and learn why"), err)
	}
	profiles, err := s.recoveryProfile(ctx)
	if err != nil {
		return err
	}
	report, err := s.shell(ctx, "AWS_SHARED_CREDENTIALS_FILE="+shell.Quote(profiles)+" "+lines[last])
	if err != nil {
		return fmt.Errorf("the recovery role can't restore: %w", err)
	}
	if !strings.Contains(report, "incarnation 2") || strings.Contains(report, "not compared") || strings.Contains(report, "missing objects") {
		return fmt.Errorf("the restore is not complete:\n%s", report)
	}
	return s.awaitFor(ctx, 2*s.timeout, func() error {
		if _, err := s.shell(ctx, "isthmus topic create after-restore --share orders || isthmus topic describe after-restore"); err != nil {
			return err // agents could answer from what they remember, so the restored nodes must lead first
		}
		return s.reads(ctx, "matches")
	})
}

// nameRecoveryRole runs the manual's commands before that of the restore, once.
func (s *story) nameRecoveryRole(ctx context.Context) error {
	lines, err := s.commands(operations, "Restore")
	if err != nil || s.hasRecoveryRole {
		return err
	}
	s.hasRecoveryRole = true
	naming := strings.Join(lines[:len(lines)-1], "\n")
	_, err = s.shell(ctx, strings.ReplaceAll(naming, "222222222222:role/recovery", s.production.id+":role/isthmus-story-recovery"))
	return err
}

// recoveryProfile writes a file of credentials with the profile recovery, and returns its path.
func (s *story) recoveryProfile(ctx context.Context) (string, error) {
	role := s.production.arn("role/emergency/isthmus-story-recovery")
	keys, err := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(s.production.config), role).Retrieve(ctx)
	if err != nil {
		return "", err
	}
	const format = "[recovery]\naws_access_key_id = %s\naws_secret_access_key = %s\naws_session_token = %s\n"
	file := filepath.Join(s.dir, "recovery")
	return file, os.WriteFile(file, fmt.Appendf(nil, format, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken), 0o600)
}
