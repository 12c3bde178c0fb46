// Package kafkadiff sends the same requests to Apache Kafka and to isthmus, and compares the answers field by field. make kafkadiff
// runs it. It fails on a difference that no script lists as meant, on a listed one that doesn't occur, and on a version of a request that
// both serve and no script sends.
//
// # Scripts
//
// The scripts are testdata/*.txt. A line that begins with a space continues the one before it.
//
//	scenario NAME [alone]       begins a scenario. With alone, no other runs meanwhile
//	topic $NAME PARTITIONS [CONFIG=VALUE...]
//	LABEL: REQUEST [VERSIONS] {FIELDS} [OPTION...]
//	finish CONNECTION           reads the answer to a request with the option start
//	differs [VERSIONS] PATH KAFKA ISTHMUS | REASON     a difference that is meant, in the answer to the request before it
//	always REQUEST PATH KAFKA ISTHMUS | REASON         one in all answers to a request
//
// A scenario runs once with the highest version of each request, then with the next lower ones, and so on. VERSIONS, as in v3, v3+ or
// v0-2, leaves a request out in other versions. A request with the label setup has the highest of them, must succeed, and isn't compared.
// A difference without a reason has that of the one before it. In paths and values, * stands for any text.
//
// FIELDS is YAML with the names of package kmsg. A list of one element needs no brackets, and a value in place of a part sets its first
// field. Topic ids follow from names. Records takes the fields of recordtest.Options, and Spoil: checksum, magic, length or twice.
//
//	keep NAME=PATH     sets $NAME to a field of the answer
//	until PATH=VALUE   repeats the request until the answer has that
//	on CONNECTION      uses another connection
//	start              doesn't wait for the answer
//
// $broker is the server's node id, $epoch the leader epoch of a new topic, and $now a time in milliseconds, as in $now+5. Any other $NAME
// is a name that only this run of the scenario uses.
//
// # What is compared
//
// Everything but the texts of errors, the order of rows, and whether an empty list is null. Of ids, hosts and times, only whether they
// are there. If two error codes differ, the other fields of that part aren't compared.
package kafkadiff
