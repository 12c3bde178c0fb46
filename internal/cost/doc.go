// Package cost computes what a workload costs per month on isthmus, on Apache Kafka and on other systems with public
// prices. It also computes what a measured cluster costs.
//
// The package is pure: it computes Bills from a Workload and Prices, without clock and network. The prices are in an
// embedded file with a date (prices.yaml). Users can print it, change it, and use the complete copy instead. Every Line
// has its formula, and docs/reference/cost-formulas.md explains them. A test compares docs/evidence/cost-example.md with this code.
//
// Terms:
//
//	line      one item of a bill: a quantity, its price, and their product
//	wire      bytes as they are sent and stored, after compression by the client
//	zones     availability zones of one region; both ends pay for traffic between them
//	fan-out   how often all consumers together read each byte
//	month     730 hours
//
// Rates are in MiB per second before compression. Amounts are in GiB, and the "GB" of a price list counts as one GiB.
// Money is in the currency of the prices, and not rounded.
package cost
