package run

import (
	"errors"
	"fmt"
	"net"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
)

// useCode sets the options that the code of isthmus invite create --server stands for, unless the user has set them. It leaves a
// playground's token alone.
func useCode(flags *pflag.FlagSet, c *agent.Config) error {
	if !invite.IsCode(c.Join) {
		return nil
	}
	line, err := invite.Parse([]byte(c.Join))
	if err != nil {
		return fmt.Errorf("--join: %w", err)
	}
	s := line.Server
	switch {
	case s == nil:
		return errors.New("--join: this code invites a cloud account, which accepts it with isthmus join CODE")
	case flags.Changed("group") && c.Group != s.Group:
		return fmt.Errorf("--group %s: the code of --join is for group %s", c.Group, s.Group)
	}
	host, port, err := net.SplitHostPort(s.Address)
	if err != nil {
		return fmt.Errorf("--join: %w", err)
	}
	c.Join, c.Group, c.Host = string(line.Token()), s.Group, host

	bind := "0.0.0.0" // the host's address may be that of a router
	if invite.IsLocal(s.Address) {
		bind = "127.0.0.1"
		if net.ParseIP(host) != nil {
			bind = host
		}
	}
	if !flags.Changed("control") {
		c.Login.Addresses = line.Addresses
	}
	if !flags.Changed("control-pin") && !flags.Changed("control-ca") {
		c.Login.Pin, c.Login.Authority = line.Pin, line.Authority
	}
	if !flags.Changed("roles") {
		c.Roles = s.Roles
	}
	if !flags.Changed("kafka") {
		c.Kafka = net.JoinHostPort(bind, port)
	}
	if !flags.Changed("kafka-logins") && c.Kafka != "" {
		c.KafkaLogins = []string{"scram"}
	}
	if !flags.Changed("gossip") {
		c.Gossip = net.JoinHostPort(bind, "7946")
		if !flags.Changed("peer") { // a firewall needs a fixed port
			c.Peer = net.JoinHostPort(bind, "7947")
		}
	}
	return nil
}
