package controlpb

// SuspendedTrailer is sent with an error if the caller waits for an operator after a restore, or in an incomplete upgrade.
const SuspendedTrailer = "isthmus-suspended"
