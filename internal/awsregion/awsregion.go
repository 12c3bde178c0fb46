// Package awsregion maps AWS regions to their partitions. Accounts, roles and buckets of one
// partition are unknown in the others, and each has its own domain.
//
// The data is the AWS SDK's, through a library that is generated from it. A region that AWS
// opened later is found by its partition's name pattern.
package awsregion

import (
	"slices"

	"github.com/hashicorp/aws-sdk-go-base/v2/endpoints"
)

// Partition is a part of AWS.
type Partition struct {
	ID     string // the second part of every ARN, such as aws-cn
	Domain string // the suffix of its services' host names, such as amazonaws.com.cn
	Region string // one of its regions, the first by name
}

var partitions = endpoints.DefaultPartitions()

// PartitionOf finds the partition of a region.
func PartitionOf(region string) (Partition, bool) {
	p, ok := endpoints.PartitionForRegion(partitions, region)
	if !ok {
		return Partition{}, false
	}
	return partition(p), true
}

// PartitionByID finds a partition by its name in ARNs.
func PartitionByID(id string) (Partition, bool) {
	i := slices.IndexFunc(partitions, func(p endpoints.Partition) bool { return p.ID() == id })
	if i < 0 {
		return Partition{}, false
	}
	return partition(partitions[i]), true
}

// IDs returns the sorted names of all partitions.
func IDs() []string {
	ids := make([]string, len(partitions))
	for i, p := range partitions {
		ids[i] = p.ID()
	}
	slices.Sort(ids)
	return ids
}

func partition(p endpoints.Partition) Partition {
	first := ""
	for region := range p.Regions() {
		if first == "" || region < first {
			first = region
		}
	}
	return Partition{ID: p.ID(), Domain: p.DNSSuffix(), Region: first}
}
