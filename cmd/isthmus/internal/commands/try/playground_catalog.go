package try

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"syscall"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// catalogConfig returns the options of the playground's catalog, apart from the control plane's address.
func (p *playground) catalogConfig() *catalog.Config {
	config := catalog.Default()
	if config.HTTP = ""; p.catalog != "" {
		config.Listen = p.catalog
	}
	return &config
}

func (p *playground) checkCatalog() error {
	return usage.PlainText(p.catalogConfig().Listen, "--catalog", "keep it on loopback", p.insecure)
}

// startCatalog starts the catalog of a playground. If its default address is taken, it takes a free port.
func (p *playground) startCatalog(ctx context.Context, c *local.Cluster, log *slog.Logger) (*catalog.Catalog, error) {
	config := p.catalogConfig()
	if config.Login = p.login(c); p.stage != nil {
		config.Login.As, config.STS = p.stage.catalog, p.stage.url
	}
	l, err := net.Listen("tcp", config.Listen)
	if errors.Is(err, syscall.EADDRINUSE) && p.catalog == "" {
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return nil, fmt.Errorf("listen for engines: %w (choose another address with --catalog)", err)
	}
	if host, port := splitAdvertised(l.Addr().String()); net.ParseIP(host).IsUnspecified() {
		host, _ = splitAdvertised(c.States()[0].Kafka)
		config.Advertise = "http://" + net.JoinHostPort(host, port)
	}
	return catalog.Start(ctx, config, l, log.With("part", "catalog"), obs.NewRegistry())
}

// printTables shows the way from a topic to SQL.
func printTables(w io.Writer, catalogURL, brokers, option string) {
	fmt.Fprintf(w, `
SQL, through the Iceberg catalog at %[1]s
  echo '{"item": "tea", "price": 3.5}' | isthmus produce sales --create --brokers %[2]s
  isthmus table create sales --format json --freshness 1s%[3]s
  isthmus table login playground --engine duckdb --out lake.sql%[3]s
  duckdb -init lake.sql -c 'SELECT item, price FROM lake.default.sales'
`, catalogURL, brokers, option)
}
