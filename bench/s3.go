package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func s3Cases() []Case {
	return []Case{{"produce-s3-tls", "produce 100 MB/s into an S3 server over TLS, whose CPU is not counted", []System{Isthmus}, produceToS3}}
}

// produceToS3 uses a fixed rate, because the S3 server copies and hashes the data on the same processors.
func produceToS3(ctx context.Context, e *Env, s System) (Sample, error) {
	dir, err := os.MkdirTemp(e.Dir, "s3-")
	if err != nil {
		return Sample{}, err
	}
	own, err := os.Executable()
	if err != nil {
		return Sample{}, err
	}
	address, err := freeport.Address()
	if err != nil {
		return Sample{}, err
	}
	ca := filepath.Join(dir, "ca.pem")
	server, err := start(dir, "s3", "", nil, own, "s3", "--listen", address, "--ca", ca)
	if err != nil {
		return Sample{}, err
	}
	defer server.Kill()
	if err := listening(ctx, server, address); err != nil {
		return Sample{}, err
	}
	t, err := e.Target(ctx, s, Options{
		Bucket:  fmt.Sprintf("s3://bench?endpoint=https://%s&path-style=true&ca=%s", address, ca),
		Environ: []string{"AWS_ACCESS_KEY_ID=bench", "AWS_SECRET_ACCESS_KEY=bench"}, Fetch: -1,
	})
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	c := t.Aim(large())
	c.Rate = 100e6 / float64(c.RecordSize)
	c.Warmup, c.For = e.Warmup(), e.Measure()
	defer e.profile(ctx, t.cluster, "produce-s3-tls", c.Warmup, c.For)()
	return e.checked(bench.Produce(ctx, c, e.log, nil))
}

// listening waits until a server accepts connections.
func listening(ctx context.Context, p *proc.Process, address string) error {
	return p.Await(ctx, waitLimit, func() error {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}

func newS3() *cobra.Command {
	var listen, ca string
	cmd := &cobra.Command{Use: "s3", Short: "Serve an S3 server in memory over TLS, with a bucket named bench", Hidden: true, Args: cobra.NoArgs}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:9000", "address")
	cmd.Flags().StringVar(&ca, "ca", "ca.pem", "file to write the certificate to")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		certificate, err := selfSigned(ca)
		if err != nil {
			return err
		}
		backend := s3mem.New()
		if err := backend.CreateBucket("bench"); err != nil {
			return err
		}
		server := &http.Server{
			Addr: listen, Handler: gofakes3.New(backend, gofakes3.WithLogger(gofakes3.DiscardLog())).Server(),
			TLSConfig: &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13}, ReadHeaderTimeout: waitLimit,
		}
		return server.ListenAndServeTLS("", "")
	}
	return cmd
}

// selfSigned creates a certificate for 127.0.0.1 that is valid for a day, and writes it to file.
func selfSigned(file string) (tls.Certificate, error) {
	pair, err := testca.Sign(nil, &x509.Certificate{
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	})
	if err != nil {
		return tls.Certificate{}, err
	}
	return pair.TLS(), os.WriteFile(file, pair.PEM(), 0o600)
}
