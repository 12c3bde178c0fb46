package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
)

// Connecting is what it took to open the connections of all producers at once, with their logins.
type Connecting struct {
	Seconds          float64 `json:"seconds"`
	ServerCPUSeconds float64 `json:"server_cpu_seconds,omitempty"`
	LoadCPUSeconds   float64 `json:"load_cpu_seconds,omitempty"`
}

// startProducers makes the clients of the producers. If it succeeds, each producer must close its own.
func (r *run) startProducers(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			for _, client := range r.producers {
				client.Close()
			}
		}
	}()
	for i := range r.config.Clients {
		client, err := kgo.NewClient(r.producerOptions(i)...)
		if err != nil {
			return fmt.Errorf("start producer %d: %w", i, err)
		}
		r.producers = append(r.producers, client)
	}
	if !r.config.ConnectFirst {
		return nil
	}
	return r.connectProducers(ctx)
}

// connectProducers opens every connection that the producers will use. Else records would become due while their producer logs in. With
// SCRAM, each of its three connections hashes the password, and hundreds of producers in one process need longer than the warm-up.
func (r *run) connectProducers(ctx context.Context) error {
	before, err := r.spent()
	if err != nil {
		return err
	}
	began := time.Now()
	all, ctx := errgroup.WithContext(ctx)
	for i, client := range r.producers {
		all.Go(func() error {
			if err := connectProducer(ctx, client, r.config.topics()); err != nil {
				return fmt.Errorf("connect producer %d: %w", i, withAdvice(err))
			}
			return nil
		})
	}
	if err := all.Wait(); err != nil {
		return err
	}
	after, err := r.spent()
	r.connecting = Connecting{time.Since(began).Seconds(), after.ServerCPUSeconds - before.ServerCPUSeconds, after.LoadCPUSeconds - before.LoadCPUSeconds}
	return err
}

// spent returns the processor time that the servers and this process have used, if the servers are watched.
func (r *run) spent() (Connecting, error) {
	if len(r.config.ServerPIDs) == 0 {
		return Connecting{}, nil
	}
	servers, serversErr := readServers(r.config.ServerPIDs)
	own, _, ownErr := readProcess(os.Getpid())
	return Connecting{ServerCPUSeconds: servers.CPUSeconds, LoadCPUSeconds: own}, errors.Join(serversErr, ownErr)
}

// connectProducer sends a request on each connection: franz-go has one to its first broker, and to each leader one for records and one
// for the rest.
func connectProducer(ctx context.Context, client *kgo.Client, topics []string) error {
	details, err := kadm.NewClient(client).ListTopics(ctx, topics...)
	if err != nil {
		return err
	}
	leaders := map[int32]bool{}
	details.EachPartition(func(p kadm.PartitionDetail) {
		if p.Leader >= 0 {
			leaders[p.Leader] = true
		}
	})
	for id := range leaders {
		for _, request := range []kmsg.Request{kmsg.NewPtrApiVersionsRequest(), kmsg.NewPtrProduceRequest()} {
			if _, err := client.Broker(int(id)).Request(ctx, request); err != nil {
				return err
			}
		}
	}
	return nil
}
