package segment

// Fault says why the records of a location can't be read. The values are those of the control plane's API.
type Fault uint8

const (
	// NoFault means that nothing is known to be wrong.
	NoFault Fault = iota
	// Missing means that the object is not in the bucket.
	Missing
	// Short means that the object has fewer bytes than the index says.
	Short
	// Damaged means that the bytes are not what the index says.
	Damaged
)

func (f Fault) String() string {
	switch f {
	case NoFault:
		return "sound"
	case Missing:
		return "missing"
	case Short:
		return "too short"
	}
	return "damaged"
}

// FaultOfSize returns the fault of an object whose size is stored, while the index expects indexed. Readers never ask for more than
// that, so a longer object does no harm.
func FaultOfSize(stored int64, indexed uint32) Fault {
	if stored < int64(indexed) {
		return Short
	}
	return NoFault
}

// Check is an object that the index refers to, and the result of a worker's check.
type Check struct {
	Object
	Size  uint32
	Slot  uint32 // by which the control plane finds it
	Fault Fault
}
