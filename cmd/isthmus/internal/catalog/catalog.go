package catalog

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/net/netutil"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog/glue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog/vend"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const (
	announceEvery = 5 * time.Second
	glueEvery     = 5 * time.Second
)

// Catalog is a running catalog.
type Catalog struct {
	url     string
	log     *slog.Logger
	control *client.Client
	servers []interface{ Close(context.Context) error }
	failed  chan error

	cancel     context.CancelFunc
	background sync.WaitGroup

	mu         sync.Mutex
	notReady   error
	glueFaults map[string]string // by group
}

// Start starts a catalog on a listener, which it closes in any case. It fails if the control plane refuses the catalog. If that is only
// away, the catalog runs, but isn't ready.
func Start(ctx context.Context, config *Config, l net.Listener, log *slog.Logger, registry *prometheus.Registry) (*Catalog, error) {
	c := &Catalog{log: log, failed: make(chan error, 1), notReady: errors.New("starting"), glueFaults: map[string]string{}}
	var life context.Context
	life, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
	m := newMetrics(registry)
	vendor := &vend.Vendor{STS: config.STS, Own: config.Login.AWSCredentials(), Method: config.Login.Method, Google: config.Login.GoogleAccount()}
	server, err := c.newServer(config, l.Addr(), vendor, registry, m)
	if err == nil {
		err = c.serveOperators(config, registry)
	}
	if err == nil {
		if err = c.announce(ctx); ctx.Err() == nil && (errors.Is(err, client.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded)) {
			err = nil
		}
	}
	if err == nil {
		err = c.startGlue(life, config, vendor, m)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close(), c.Stop(ctx))
	}
	c.serve(server, l)
	c.every(life, announceEvery, func() { c.announce(life) }) //nolint:errcheck // it logs, and Ready reports
	return c, nil
}

func (c *Catalog) newServer(config *Config, at net.Addr, v vendor, registry *prometheus.Registry, m *metrics) (_ *http.Server, err error) {
	login := config.Login
	login.Certificates = expiry.New(nil)
	login.Certificates.AddEnvironment()
	if err := registry.Register(login.Certificates); err != nil {
		return nil, err
	}
	var secure *tls.Config
	c.url = "http://" + at.String()
	if config.TLSCert != "" {
		certificate, err := wire.LoadCertificate(config.TLSCert, config.TLSKey, c.log)
		if err != nil {
			return nil, err
		}
		secure, c.url = certificate.Config(), "https://"+at.String()
		login.Certificates.AddChain("--tls-cert", certificate.Current)
	}
	if config.Advertise != "" {
		if c.url, err = ParseURL(config.Advertise); err != nil {
			return nil, err
		}
	}
	proxies, err := parseProxies(config.Proxies)
	if err != nil {
		return nil, err
	}
	dial, err := login.Client("", "", nil)
	if err != nil {
		return nil, err
	}
	if c.control, err = client.Dial(dial, c.log, registry); err != nil {
		return nil, err
	}
	a := &api{
		control: c.control, files: newFiles(v, int(config.Cache), c.log, m), budgets: newBudgets(config.GroupRate, proxies, m),
		url: c.url, log: c.log, m: m, now: time.Now,
	}
	login.Certificates.Add(a.files.certificates)
	return &http.Server{
		Handler: a.handler(), TLSConfig: secure, ConnState: a.budgets.connectionChanged, MaxHeaderBytes: 16 << 10,
		ReadHeaderTimeout: 10 * time.Second, ReadTimeout: requestTimeout + 5*time.Second, WriteTimeout: 2 * time.Minute,
		IdleTimeout: 2 * time.Minute,                                     // longer than that of load balancers
		ErrorLog:    slog.NewLogLogger(c.log.Handler(), slog.LevelDebug), // anybody can cause these lines
	}, nil
}

// engines is the server for query engines.
type engines struct{ *http.Server }

// Close lets requests finish until ctx ends.
func (s engines) Close(ctx context.Context) error {
	if s.Shutdown(ctx) != nil {
		return s.Server.Close()
	}
	return nil
}

// serve speaks only HTTP/1, so that the limit of connections also bounds the requests in progress.
func (c *Catalog) serve(s *http.Server, l net.Listener) {
	c.servers = append(c.servers, engines{s})
	if l = netutil.LimitListener(l, maxConnections); s.TLSConfig != nil {
		l = tls.NewListener(l, s.TLSConfig.Clone())
	}
	c.background.Go(func() {
		if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			c.failed <- fmt.Errorf("serve engines on %s: %w", l.Addr(), err)
		}
	})
}

func (c *Catalog) serveOperators(config *Config, registry *prometheus.Registry) error {
	servers := &obs.Servers{}
	c.servers = append(c.servers, servers)
	return servers.Start(obs.Routes{HTTP: config.HTTP, Health: config.Health, Metrics: config.Metrics, Gatherer: registry, Ready: c.ready, Warnings: c.warnings})
}

// every runs work now and then in the background, until ctx ends.
func (c *Catalog) every(ctx context.Context, interval time.Duration, work func()) {
	c.background.Go(func() {
		for tick := time.Tick(interval); ctx.Err() == nil; {
			work()
			select {
			case <-ctx.Done():
			case <-tick:
			}
		}
	})
}

// announce tells the control plane the catalog's URL. Its answer decides whether the catalog is ready.
func (c *Catalog) announce(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, 2*announceEvery)
	defer cancel()
	cluster, err := c.control.AnnounceCatalog(bounded, c.url)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case err == nil && c.notReady != nil:
		c.log.Info("catalog is ready", "url", c.url, "cluster", cluster)
	case err != nil && (c.notReady == nil || c.notReady.Error() != err.Error()):
		c.log.Warn("catalog is not ready", "error", err)
	}
	c.notReady = err
	return err
}

func (c *Catalog) startGlue(ctx context.Context, config *Config, v *vend.Vendor, m *metrics) error {
	targets, err := glue.ParseTargets(config.Glue)
	if err != nil {
		return err
	}
	for _, target := range targets {
		sdk, err := v.AWS(ctx)
		if err != nil {
			return err
		}
		copier, err := glue.New(target, sdk, config.STS, c.control, c.log)
		if err != nil {
			return err
		}
		c.every(ctx, glueEvery, func() {
			if err := copier.Update(ctx, time.Now()); ctx.Err() == nil {
				c.glueUpdated(target.Group, err, m)
			}
		})
	}
	return nil
}

func (c *Catalog) glueUpdated(group string, err error, m *metrics) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		m.glueFailing.WithLabelValues(group).Set(0)
		delete(c.glueFaults, group)
		return
	}
	m.glueFailing.WithLabelValues(group).Set(1)
	text := fmt.Sprintf("the tables of group %s in Glue are out of date: %v", group, err)
	if c.glueFaults[group] != text {
		c.log.Warn("cannot update tables in Glue", "group", group, "error", err)
	}
	c.glueFaults[group] = text
}

func (c *Catalog) ready() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.notReady
}

func (c *Catalog) warnings() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Values(c.glueFaults))
}

// URL returns where engines reach the catalog.
func (c *Catalog) URL() string { return c.url }

// Failed receives an error if the catalog can no longer serve.
func (c *Catalog) Failed() <-chan error { return c.failed }

// Stop lets requests finish until ctx ends, and then stops the catalog.
func (c *Catalog) Stop(ctx context.Context) (err error) {
	c.cancel()
	for _, s := range slices.Backward(c.servers) {
		err = errors.Join(err, s.Close(ctx))
	}
	if c.background.Wait(); c.control != nil {
		err = errors.Join(err, c.control.Close())
	}
	return err
}
