package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/IBM/sarama"

	"github.com/isthmusdata/isthmus/internal/test/e2e/clients/go/talk"
)

func applications(ctx context.Context, o talk.Options) error {
	if os.Getenv("ISTHMUS_CLIENT_DEBUG") != "" {
		sarama.Logger = log.New(os.Stderr, "", log.Lmicroseconds)
	}
	return talk.Applications(keepProducing, keepConsuming)(ctx, o)
}

func keepProducing(ctx context.Context, a talk.Application) error {
	config := sarama.NewConfig()
	config.ClientID, config.Producer.Return.Successes = a.Name, true
	if a.Kind == "idempotent-producer" {
		config.Producer.Idempotent, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
		config.Producer.Retry.Max = 10 // as the manual says for idempotence
	}
	if os.Getenv("ISTHMUS_BUSY_MACHINE") != "" {
		config.Producer.Retry.Max = 100 // ten retries last a second, and agents that are short of processor time can disagree for longer
	}
	producer, err := sarama.NewAsyncProducer(a.Bootstrap, config)
	if err != nil {
		return err
	}
	go func() {
		for {
			select {
			case m := <-producer.Successes():
				a.Say("acked", m.Metadata.(string), nil)
			case e := <-producer.Errors():
				key, _ := e.Msg.Metadata.(string) // sarama's own markers have none
				a.Say("error", key, e.Err)
			}
		}
	}()
	return a.Send(ctx, func(key string) {
		producer.Input() <- &sarama.ProducerMessage{Topic: a.Name, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(key), Metadata: key}
	})
}

func keepConsuming(ctx context.Context, a talk.Application) error {
	config := sarama.NewConfig()
	config.ClientID, config.Consumer.Offsets.Initial, config.Consumer.Return.Errors = a.Name, sarama.OffsetOldest, true
	group, err := sarama.NewConsumerGroup(a.Bootstrap, a.Name, config)
	if err != nil {
		return err
	}
	go func() {
		for err := range group.Errors() {
			a.Say("notice", "", err) // by default, sarama only logs these
		}
	}()
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{a.Topic}, worker{a}); err != nil {
			a.Say("error", "", err)
			time.Sleep(time.Second)
		}
	}
	return ctx.Err()
}

type worker struct{ talk.Application }

func (worker) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (worker) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (w worker) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		w.Say("read", string(m.Key), nil)
		session.MarkMessage(m, "")
		if len(claim.Messages()) == 0 { // sarama has no poll, so the records that were waiting count as one
			w.Work()
		}
	}
	return nil
}
