package policy

import (
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

var (
	mskARN       = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:kafka:[a-z0-9-]+:[0-9]{12}:cluster/[\w-]+/[A-Za-z0-9-]+$`)
	topicPattern = lazyregexp.New(`^[\w.*-]{1,249}$`)
)

// MSK lets agents with the role mirror read some topics of a cluster of Amazon MSK, and the positions of its consumer groups. It allows no
// change. In a topic, * matches anything.
func MSK(clusterARN string, topics []string) (Document, error) {
	var c checks
	clusterARN = strings.TrimSpace(clusterARN)
	c.name(mskARN, "msk", clusterARN, "arn:aws:kafka:eu-west-1:222222222222:cluster/prod/1234abcd-2")
	c.that(len(topics) > 0, "topic", "is missing: name the topics that may leave, such as orders,shop-*")
	below := func(kind, name string) string {
		return strings.Replace(clusterARN, ":cluster/", ":"+kind+"/", 1) + "/" + name
	}
	var arns []string
	for _, name := range topics {
		name = strings.TrimSpace(name)
		c.that(topicPattern.MatchString(name), "topic", "%q: write one like orders or shop-*", name)
		arns = append(arns, below("topic", name))
	}
	if err := c.err(); err != nil {
		return Document{}, err
	}
	return fits(document(
		allow("Connect", Strings{clusterARN}, "kafka-cluster:Connect"),
		allow("ReadTopics", sorted(arns), "kafka-cluster:DescribeTopic", "kafka-cluster:DescribeTopicDynamicConfiguration", "kafka-cluster:ReadData"),
		allow("ReadPositions", Strings{below("group", "*")}, "kafka-cluster:DescribeGroup"),
	), "policy for MSK", LimitPermission)
}
