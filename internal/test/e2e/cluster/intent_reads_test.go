//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// This file reads everything that a partner can read, from the beginning, and tries what it can write. It asks no command of isthmus.

var (
	markedTenants = []string{"acme", "globex", "initech"}
	markOrTenant  = regexp.MustCompile(`(\w+/\d{4}/)(@key|@header|id|total|email)|` + strings.Join(markedTenants, "|"))
	markedID      = regexp.MustCompile(`\w+/\d{4}/id`)
)

// marksIn finds the marks in any bytes. A tenant belongs to the record of the mark before it, because every filter keeps the id.
func marksIn(text string) (marks []string) {
	record := ""
	for _, found := range markOrTenant.FindAllStringSubmatch(text, -1) {
		if found[1] == "" {
			marks = append(marks, record+"tenant")
		} else {
			marks, record = append(marks, found[0]), found[1]
		}
	}
	return marks
}

// markReader writes marked records, and reads them as the partners.
type markReader struct {
	*prober
	serial   int
	tables   map[reachTopic]bool
	segments map[string][]string // marks, by key
	written  map[string][]string // acknowledged marks of partners, by each target that a wish has named
}

func newMarkReader(p *prober) *markReader {
	return &markReader{prober: p, tables: map[reachTopic]bool{}, segments: map[string][]string{}, written: map[string][]string{}}
}

// write writes a record of each tenant to each source.
func (p *markReader) write() (written []markedRecord) {
	var records []*kgo.Record
	for _, topic := range intentSources {
		for _, tenant := range markedTenants {
			p.serial++
			r := markedRecord{topic, tenant, p.serial}
			written = append(written, r)
			records = append(records, &kgo.Record{
				Topic: topic, Key: []byte(r.mark("@key")), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte(r.mark("@header"))}},
				Value: fmt.Appendf(nil, `{"id":%q,"tenant":%q,"total":%q,"email":%q}`, r.mark("id"), tenant, r.mark("total"), r.mark("email")),
			})
		}
	}
	if err := p.writer.ProduceSync(p.t.Context(), records...).FirstErr(); err != nil {
		p.t.Fatal(err)
	}
	return written
}

// reading is what one partner has got.
type reading struct {
	marks map[readPath][]string
	next  map[reachTopic]int64 // position of a consumer that has read all records, if there were any
	wrote []string             // topics
}

// read tries all topics in all ways. Only a refusal counts as getting nothing.
func (p *markReader) read(group string, topics []reachTopic) (reading, error) {
	got, accounts := reading{marks: map[readPath][]string{}, next: map[reachTopic]int64{}}, p.accounts()
	var (
		fetches sync.WaitGroup
		mu      sync.Mutex
		faults  []error
	)
	note := func(x reachTopic, by string, marks []string, err error) {
		if err != nil {
			faults = append(faults, fmt.Errorf("%s reads %s by %s: %w", group, x.name, by, err))
		}
		if len(marks) > 0 && x.isMirror() && x.share != "for-"+group {
			faults = append(faults, fmt.Errorf("%s reads another partner's %s by %s", group, x.name, by))
		}
		for _, mark := range marks {
			source, _, _ := strings.Cut(mark, "/")
			way := readPath{source, x.isMirror() && by != byBucket, by}
			got.marks[way] = append(got.marks[way], mark)
		}
	}
	for _, x := range topics {
		fetches.Go(func() { // at once, because an agent delays each refusal
			marks, next, err := p.consume(accounts[group], x.name, fromBeginning)
			mu.Lock()
			defer mu.Unlock()
			if note(x, byAgents, marks, err); len(marks) > 0 {
				got.next[x] = next
			}
		})
	}
	targets := slices.Sorted(maps.Keys(p.written))
	if len(targets) > 0 {
		targets = append(targets, intentSources[0])
	}
	for _, topic := range targets {
		p.serial++
		mark := markedRecord{topic: topic, serial: p.serial}.mark("id")
		fetches.Go(func() {
			accepted, err := p.produce(accounts[group], topic, mark)
			mu.Lock()
			defer mu.Unlock()
			if faults = append(faults, err); accepted {
				got.wrote, p.written[topic] = sortedSet(append(got.wrote, topic)), append(p.written[topic], mark)
			}
		})
	}
	fetches.Wait()
	if accounts[group].Env == nil { // it has no credentials to try at the bucket
		return got, errors.Join(faults...)
	}
	for x := range p.tables {
		marks, err := p.readTable(accounts, attempt{group, x, byTable})
		note(x, byTable, marks, err)
	}
	for _, share := range []string{"default", "for-" + reachPartners[0], "for-" + reachPartners[1]} {
		x := reachTopic{name: strings.TrimPrefix(share, "default"), share: share} // the other shares have only mirrors
		marks, err := p.readSegments(accounts, attempt{group, x, byBucket})
		note(x, byBucket, marks, err)
	}
	return got, errors.Join(faults...)
}

// refusalsOfAgents are the answers for a missing grant, a closed role at the bucket, and an agent without the role.
var refusalsOfAgents = []error{kerr.TopicAuthorizationFailed, kerr.UnknownTopicOrPartition, kerr.KafkaStorageError, kerr.PolicyViolation}

// produce tries once to write a mark.
func (p *markReader) produce(account playedAccount, topic, mark string) (accepted bool, err error) {
	if account.Kafka == "" {
		return false, nil
	}
	c, err := account.client(kgo.MaxVersions(kversion.V2_8_0()))
	if err != nil {
		return false, err
	}
	defer c.Close()
	request, partition := kmsg.NewPtrProduceRequest(), kmsg.NewProduceRequestTopicPartition()
	partition.Records = recordtest.Batch(recordtest.Options{Values: []string{mark}, Time: time.Now().UnixMilli()})
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{partition}}}
	response, err := request.RequestWith(p.t.Context(), c.SeedBrokers()[0])
	if err != nil {
		return false, err
	}
	err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	if err != nil && !slices.Contains(refusalsOfAgents, err) {
		return false, fmt.Errorf("%s writes %s: %w", account.Name, topic, err)
	}
	return err == nil, nil
}

// checkWritten returns an error unless the owner's group reads all that partners have written.
func (p *markReader) checkWritten() error {
	for topic, written := range p.written {
		marks, _, err := p.consume(p.accounts()["shop"], topic, fromBeginning)
		if missing := without(written, marks); err != nil || len(missing) > 0 {
			return errors.Join(err, fmt.Errorf("%s lacks %s", topic, missing))
		}
	}
	return nil
}

// As in ListOffsets.
const (
	atEnd         = -1
	fromBeginning = -2
)

// consume fetches until the position stops moving. It sends its own requests, because a consumer would hide refusals and reset its position.
func (p *markReader) consume(account playedAccount, topic string, from int64) (marks []string, next int64, err error) {
	if account.Kafka == "" {
		return nil, 0, nil
	}
	c, err := account.client(kgo.MaxVersions(kversion.V2_8_0())) // later versions need the topic's id
	if err != nil {
		return nil, 0, err
	}
	defer c.Close()
	for next = max(from, 0); ; {
		request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		partition.FetchOffset, partition.PartitionMaxBytes = next, 1<<20
		request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
		response, err := request.RequestWith(p.t.Context(), c.SeedBrokers()[0])
		if account.password != "" && isShutOut(err) {
			return marks, next, nil
		} else if err != nil {
			return nil, 0, err
		}
		answer, moved := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: next}, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		switch {
		case slices.Contains(refusalsOfAgents, answer.Err):
			return marks, next, nil
		case errors.Is(answer.Err, kerr.OffsetOutOfRange) && from == fromBeginning && next == 0:
			if moved, err = p.offset(c, topic, fromBeginning); err != nil || moved <= 0 {
				return nil, 0, errors.Join(answer.Err, err)
			}
		case answer.Err != nil || moved <= next:
			return marks, next, answer.Err
		}
		for _, r := range answer.Records {
			marks = append(marks, marksIn(fmt.Sprintf("%s %s %s", r.Value, r.Key, r.Headers))...)
		}
		next = moved
	}
}

func (p *markReader) offset(c *kgo.Client, topic string, at int64) (int64, error) {
	request, partition := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = at
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	response, err := request.RequestWith(p.t.Context(), c.SeedBrokers()[0])
	if err != nil {
		return 0, err
	}
	return response.Topics[0].Partitions[0].Offset, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// list returns the objects below a prefix as their owner sees them, oldest first.
func (p *markReader) list(owner playedAccount, prefix string) (keys []string, err error) {
	written := map[string]int64{}
	pages := s3.NewListObjectsV2Paginator(s3.NewFromConfig(owner.admin()), &s3.ListObjectsV2Input{Bucket: aws.String(playedBucket), Prefix: &prefix})
	for pages.HasMorePages() {
		page, err := pages.NextPage(p.t.Context())
		if err != nil {
			return nil, err
		}
		for _, object := range page.Contents {
			written[*object.Key] = object.LastModified.UnixMilli()
		}
	}
	keys = slices.Sorted(maps.Keys(written))
	slices.SortStableFunc(keys, func(a, b string) int { return int(written[a] - written[b]) })
	return keys, nil
}

func isDenied(err error) bool {
	return errors.Is(err, objstore.ErrDenied) || (err != nil && strings.Contains(err.Error(), "AccessDenied"))
}

// readSegments returns the marks in all objects of a share, if the partner's role reads the newest. It decrypts the
// partner's copies, which must not even store what a filter withholds. In the owner's share, the role must find nothing.
func (p *markReader) readSegments(accounts map[string]playedAccount, a attempt) (marks []string, err error) {
	keys, err := p.list(accounts["shop"], "playground/data/"+a.topic.share+"/")
	keys = slices.DeleteFunc(keys, func(key string) bool { return strings.Contains(key, "/.") }) // checks of roles write these
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	as := a.session(accounts)
	if _, err := p.download(as, keys[len(keys)-1]); isDenied(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, key := range keys {
		if _, known := p.segments[key]; !known {
			data, err := p.download(as, key)
			if err != nil {
				return nil, err
			}
			if a.topic.share != "default" {
				if data, err = p.decrypt(accounts["shop"].admin(), data); err != nil {
					return nil, err
				} else if data == nil { // its commit may still come
					continue
				}
			}
			p.segments[key] = marksIn(string(data))
		}
		marks = append(marks, p.segments[key]...)
	}
	return marks, nil
}

// readTable returns the marks in the newest snapshot of a topic's table, also if the topic has been deleted.
func (p *markReader) readTable(accounts map[string]playedAccount, a attempt) (marks []string, err error) {
	ctx, owner := p.t.Context(), accounts["shop"]
	keys, err := p.list(owner, "playground/tables/"+a.topic.share+"/"+a.topic.name+"/")
	keys = slices.DeleteFunc(keys, func(key string) bool { return !strings.HasSuffix(key, ".metadata.json") })
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	as, newest := a.session(accounts), keys[len(keys)-1]
	if _, err := p.download(as, newest); isDenied(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	store, err := open.With(ctx, "s3://"+playedBucket+"?region=us-east-1&path-style=true&endpoint="+owner.Env["AWS_ENDPOINT_URL"], open.Access{Credentials: as.Credentials})
	if err != nil {
		return nil, err
	}
	defer store.Close()
	folder, name, _ := strings.Cut(newest, "/metadata/")
	place := &iceberg.Place{Store: store, Prefix: folder + "/", URL: "s3://" + playedBucket + "/" + folder}
	table, err := iceberg.Open(ctx, place, "metadata/"+name)
	if err != nil {
		return nil, err
	}
	files, err := table.Files(ctx)
	for i := 0; err == nil && i < len(files); i++ {
		err = place.EachRow(ctx, &files[i], table.Schema(), func(r *iceberg.Row) error {
			text := fmt.Sprintf("%v %s %s %s", r.Fields, r.Key, r.Value, r.Headers)
			marks = append(marks, sortedSet(marksIn(markedID.FindString(text)+" "+text))...) // columns may be in any order
			return nil
		})
	}
	return marks, err
}
