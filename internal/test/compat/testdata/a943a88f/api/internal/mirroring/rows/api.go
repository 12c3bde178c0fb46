package rows

import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import record "github.com/isthmusdata/isthmus/internal/record"
import tagset "github.com/isthmusdata/isthmus/internal/schema/tagset"
import topic "github.com/isthmusdata/isthmus/internal/topic"

type Row struct {
	Partition topic.Partition
	Batches   []record.Batch
	Span      *mirrorpb.Span
	Tags      tagset.Tags
}
