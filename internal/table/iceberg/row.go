package iceberg

// Row is a record of a topic, and the columns that were taken from its value. A nil slice is null.
type Row struct {
	Partition int32
	Offset    int64
	// Timestamp is in Unix milliseconds. It becomes null if it is NoTimestamp, or outside the years 1 to 9999, which engines can't show.
	Timestamp  int64
	Key, Value []byte
	Headers    []Header
	Error      string  // why the value doesn't fit the columns; empty: null
	Fields     []Value // by column of the schema; missing ones are null
}

// Header is a header of a record. Its key must be valid UTF-8.
type Header struct {
	Key   string
	Value []byte
}

// NoTimestamp is the timestamp of a record that has none, as in Kafka.
const NoTimestamp = -1

// MinTime and MaxTime are the first and last Unix millisecond that engines can show.
const (
	MinTime = -62_135_596_800_000
	MaxTime = 253_402_300_799_999
)

const dayMillis = 24 * 60 * 60 * 1000

// day returns the days from 1970 to the row's timestamp, or NoDay if the timestamp is null.
func (r *Row) day() int32 {
	if r.Timestamp == NoTimestamp || r.Timestamp < MinTime || r.Timestamp > MaxTime {
		return NoDay
	}
	return int32((r.Timestamp-MinTime)/dayMillis + MinTime/dayMillis)
}
