package topic

// Topic is the control plane's description of a topic.
type Topic struct {
	Name       string
	ID         ID
	Partitions int32
	// ReplicationFactor is the requested one, which tools expect to read back. It has no effect: records are as durable
	// as the bucket.
	ReplicationFactor int32
	Share             string
	Internal          bool
	// Unwritable says why the requesting agent may not produce to the topic. It is empty if the agent may, or can't produce at all.
	Unwritable string
	// Mirror says that the topic refuses records until it is promoted.
	Mirror bool
	Config Config
	// Overrides are the configs set on the topic, as text.
	Overrides map[string]string
	// Contract says that values must fit one of the topic's schemas.
	Contract bool
	// Registry names the outside registry whose ids the records have, if any.
	Registry string
}

// Query asks the control plane for topics, by name, by id, or for all of them.
type Query struct {
	All   bool
	Names []string
	IDs   []ID
	// Create creates missing names with the cluster's defaults, if that is allowed.
	Create bool
}

// Found is the answer for one topic of a Query. Answers have the order of the query, names before ids. If the query
// asks for all topics, they are sorted by name.
type Found struct {
	Topic Topic
	Code  int16 // Kafka error code: 0, 3, 17, 29, 100
}
