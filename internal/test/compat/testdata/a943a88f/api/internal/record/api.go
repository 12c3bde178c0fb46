package record

type Batch []byte

func (Batch) BaseOffset() int64      { panic(0) }
func (Batch) Length() int            { panic(0) }
func (Batch) Epoch() int32           { panic(0) }
func (Batch) Magic() int8            { panic(0) }
func (Batch) CRC() uint32            { panic(0) }
func (Batch) Attributes() int16      { panic(0) }
func (Batch) Codec() int8            { panic(0) }
func (Batch) LastOffsetDelta() int32 { panic(0) }
func (Batch) FirstTimestamp() int64  { panic(0) }
func (Batch) MaxTimestamp() int64    { panic(0) }
func (Batch) ProducerID() int64      { panic(0) }
func (Batch) ProducerEpoch() int16   { panic(0) }
func (Batch) FirstSequence() int32   { panic(0) }
func (Batch) LastSequence() int32    { panic(0) }
func (Batch) NumRecords() int32      { panic(0) }
func (Batch) LogAppendTime() bool    { panic(0) }
func (Batch) IsTransactional() bool  { panic(0) }
func (Batch) IsControl() bool        { panic(0) }
func (Batch) Aborts() bool           { panic(0) }
func (Batch) Mirrored() bool         { panic(0) }
