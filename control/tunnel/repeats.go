package tunnel

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// mergeRepeats leaves each thing that a request names in it once, if a few bytes could otherwise ask for a large answer or for a command
// again and again. Apache Kafka repeats the answer, but clients look answers up by name. OffsetFetch, and requests for which a
// repetition is an error, handle it themselves.
func mergeRepeats(req kmsg.Request) {
	switch r := req.(type) {
	case *kmsg.DescribeGroupsRequest:
		r.Groups = unique(r.Groups)
	case *kmsg.DescribeTransactionsRequest:
		r.TransactionalIDs = unique(r.TransactionalIDs)
	case *kmsg.DescribeConfigsRequest:
		type resource struct {
			kind kmsg.ConfigResourceType
			name string
		}
		r.Resources = merge(r.Resources, func(x *kmsg.DescribeConfigsRequestResource) (resource, *[]string) {
			if len(x.ConfigNames) == 0 {
				x.ConfigNames = nil
			}
			return resource{x.ResourceType, x.ResourceName}, &x.ConfigNames
		}, nullIsAll, unique)
	case *kmsg.DescribeShareGroupOffsetsRequest:
		type asked = kmsg.DescribeShareGroupOffsetsRequestGroupTopic
		r.Groups = merge(r.Groups, func(g *kmsg.DescribeShareGroupOffsetsRequestGroup) (string, *[]asked) {
			return g.GroupID, &g.Topics
		}, nullIsAll, func(topics []asked) []asked {
			return mergePartitions(topics, func(x *asked) (string, *[]int32) { return x.Topic, &x.Partitions })
		})
	case *kmsg.DescribeProducersRequest:
		r.Topics = mergePartitions(r.Topics, func(x *kmsg.DescribeProducersRequestTopic) (string, *[]int32) { return x.Topic, &x.Partitions })
	case *kmsg.DescribeLogDirsRequest:
		r.Topics = mergePartitions(r.Topics, func(x *kmsg.DescribeLogDirsRequestTopic) (string, *[]int32) { return x.Topic, &x.Partitions })
		for _, rt := range r.Topics {
			slices.Sort(rt.Partitions)
		}
	case *kmsg.AddPartitionsToTxnRequest:
		r.Topics = mergePartitions(r.Topics, func(x *kmsg.AddPartitionsToTxnRequestTopic) (string, *[]int32) { return x.Topic, &x.Partitions })
	case *kmsg.OffsetDeleteRequest:
		type asked = kmsg.OffsetDeleteRequestTopicPartition
		r.Topics = merge(r.Topics, func(x *kmsg.OffsetDeleteRequestTopic) (string, *[]asked) { return x.Topic, &x.Partitions }, nullIsNone,
			func(partitions []asked) []asked {
				partitions, _ = deduplicate(partitions, func(p asked) int32 { return p.Partition })
				return partitions
			})
	}
}

// What a list that is null asks for.
const nullIsAll, nullIsNone = true, false

// merge joins the lists of items that have the same key, in the first of them. Then it passes each list through tidy.
// all says whether a list that is null asks for everything.
func merge[T, E any, K comparable](items []T, parts func(*T) (key K, list *[]E), all bool, tidy func([]E) []E) []T {
	at, merged := map[K]int{}, items[:0]
	for i := range items {
		key, more := parts(&items[i])
		first, again := at[key]
		if !again {
			at[key], merged = len(merged), append(merged, items[i])
			continue
		}
		if _, list := parts(&merged[first]); all && (*list == nil || *more == nil) {
			*list = nil
		} else {
			*list = append(*list, *more...)
		}
	}
	for i := range merged {
		_, list := parts(&merged[i])
		*list = tidy(*list)
	}
	return merged
}

func mergePartitions[T any](topics []T, parts func(*T) (topic string, partitions *[]int32)) []T {
	return merge(topics, parts, nullIsNone, unique)
}

// unique removes the items that have occurred before.
func unique[T comparable](items []T) []T {
	if len(items) < 2 {
		return items
	}
	seen := map[T]bool{}
	return slices.DeleteFunc(items, func(x T) bool {
		again := seen[x]
		seen[x] = true
		return again
	})
}

// setOf returns a set of the items, which is empty only if they are.
func setOf[T comparable](items []T) map[T]bool {
	set := map[T]bool{}
	for _, x := range items {
		set[x] = true
	}
	return set
}
