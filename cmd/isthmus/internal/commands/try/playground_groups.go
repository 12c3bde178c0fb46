package try

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// maxPlaygroundGroups bounds --groups, because all agents share the memory of one process.
const maxPlaygroundGroups = 10

// ownGroup returns the group whose agent has every role.
func (p *playground) ownGroup() string {
	if len(p.accounts) > 0 {
		return p.accounts[0]
	}
	return playgroundGroup
}

// agents returns the agent of the playground's own group, and then one for each of --groups.
func (p *playground) agents() (all []agent.Config, err error) {
	groups := []string{p.ownGroup()}
	for _, name := range p.groups {
		name = strings.TrimSpace(name)
		if name == "" || slices.Contains(groups, name) {
			continue
		}
		if err := segment.CheckName("group", name); err != nil {
			return nil, fmt.Errorf("--groups: %w", err)
		}
		groups = append(groups, name)
	}
	if len(groups)-1 > maxPlaygroundGroups {
		return nil, fmt.Errorf("--groups: a playground runs at most %d; start agents of more groups with isthmus agent", maxPlaygroundGroups)
	}
	for i, group := range groups {
		config, err := p.agent(i, group, "produce", "fetch")
		if err != nil {
			return nil, err
		}
		if i == 0 {
			config.Roles, config.HTTP = []string{"produce", "fetch", "jobs", "mirror"}, p.http
			config.Jobs.Poll = playgroundPoll
			if config.SchemaRegistry, err = p.registry.URL(); err != nil {
				return nil, err
			}
		}
		all = append(all, config)
	}
	return all, nil
}

// agent returns the agent whose port is n after that of --kafka.
func (p *playground) agent(n int, group string, roles ...string) (config agent.Config, err error) {
	config = local.AgentConfig(group, roles...)
	config.Insecure = p.insecure
	if config.Kafka, err = portAfter(p.kafka, n); err != nil {
		return config, fmt.Errorf("--kafka %w", err)
	}
	if p.bucket == "" || strings.HasPrefix(p.bucket, "file:") || strings.HasPrefix(p.bucket, "mem:") {
		// PUT requests are free here, so the agent flushes often.
		config.Produce.FlushInterval, config.Produce.IdleWait = 25*time.Millisecond, 2*time.Millisecond
	}
	p.user.require(&config)
	err = p.advertiseAgent(&config, n)
	return config, err
}

// startAgents creates what the playground's agents need, and starts them.
func (p *playground) startAgents(ctx context.Context, c *local.Cluster, operator *client.Client, agents []agent.Config) error {
	if p.stage != nil {
		if err := p.stage.configure(ctx, c, operator, agents); err != nil {
			return err
		}
	}
	if err := grantPlayground(ctx, operator, p.ownGroup()); err != nil {
		return err
	}
	if p.stage != nil {
		if err := p.stage.admitEngines(ctx); err != nil {
			return err
		}
	}
	if err := p.user.create(ctx, operator, p.ownGroup(), agents); err != nil {
		return err
	}
	for _, config := range agents {
		if err := c.Add(ctx, config.Group, config); err != nil {
			return err
		}
	}
	return nil
}

// advertiseAgent applies --advertise to the agent whose port is n after that of --kafka.
func (p *playground) advertiseAgent(config *agent.Config, n int) error {
	if p.advertise == "" {
		return nil
	}
	host, port := splitAdvertised(p.advertise)
	if host == "" || strings.ContainsAny(host, "/ ") || strings.Contains(p.advertise, "/") || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("--advertise %q: write the HOST or HOST:PORT that clients connect to, such as localhost", p.advertise)
	}
	if port != "" {
		var err error
		if config.Advertise, err = portAfter(net.JoinHostPort(host, port), n); err != nil {
			return fmt.Errorf("--advertise %w", err)
		}
		return nil
	}
	listensHere, err := units.Loopback(config.Kafka)
	if err != nil {
		return fmt.Errorf("--kafka: %w", err)
	}
	namesHere, err := units.Loopback(net.JoinHostPort(host, "1"))
	switch {
	case err != nil:
		return fmt.Errorf("--advertise: %w", err)
	case listensHere && p.listen != "":
		return nil // it is meant for agents that join
	case listensHere && !namesHere:
		return fmt.Errorf("--advertise %s: nothing listens there: add --kafka 0.0.0.0:9092 --insecure for clients, or --listen for agents", p.advertise)
	}
	if config.Kafka, err = withPort(config.Kafka); err != nil {
		return fmt.Errorf("--kafka: %w", err)
	}
	_, port = splitAdvertised(config.Kafka)
	config.Advertise = net.JoinHostPort(host, port)
	return nil
}

// splitAdvertised reads HOST or HOST:PORT.
func splitAdvertised(address string) (host, port string) {
	address = strings.TrimSpace(address)
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return strings.Trim(address, "[]"), ""
	}
	return host, port
}

// portAfter returns an address whose port is n higher. Port 0, which means any free port, is kept.
func portAfter(address string, n int) (string, error) {
	host, text := splitAdvertised(address)
	port, err := strconv.Atoi(text)
	if err != nil || port < 0 || port > math.MaxUint16-n {
		return "", fmt.Errorf("%s: the port must be a number up to %d", address, math.MaxUint16-n)
	}
	if port > 0 {
		port += n
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}

// withPort replaces port 0 by a free one, because an agent must know what it advertises before it listens.
func withPort(address string) (string, error) {
	host, port := splitAdvertised(address)
	if port != "0" {
		return address, nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return "", err
	}
	_, port = splitAdvertised(listener.Addr().String())
	return net.JoinHostPort(host, port), listener.Close()
}

// playgroundGrants let the playground's own group use all topics and tables. Every other group needs grants from the user.
var playgroundGrants = []client.AccessGrant{
	{Access: "produce", Create: true},
	{Access: grants.Fetch},
	{Access: grants.Jobs},
	{Access: "table"},
}

// grantPlayground creates the grants of the playground's own group, unless it already has some, which the user may have changed.
func grantPlayground(ctx context.Context, operator *client.Client, group string) error {
	access, err := operator.AccessConfig(ctx)
	if err != nil {
		return fmt.Errorf("read the playground's grants: %w", err)
	}
	if slices.ContainsFunc(access.Grants, func(g client.AccessGrant) bool { return g.Group == group }) {
		return nil
	}
	for _, g := range playgroundGrants {
		g.Name, g.Group, g.Share = group+"-"+g.Access, group, controlpb.AllShares
		if err := operator.PutGrant(ctx, g); err != nil {
			return fmt.Errorf("create grant %s: %w", g.Name, err)
		}
	}
	return nil
}

// login returns how this process logs in: as the first account's administrator, or else as a caller from this machine, who is an
// operator while the cluster has no bindings.
func (p *playground) login(c *local.Cluster) login.Config {
	l := login.Default()
	l.Addresses = []string{c.ControlAddress()}
	if p.stage != nil {
		l.Method, l.Pin = identity.MethodSigV4, c.Control().Pin()
	}
	return l
}
