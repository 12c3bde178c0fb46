// Package open opens a store from a bucket URL.
//
//	s3://BUCKET[/PREFIX]           Amazon S3 or a compatible server
//	gs://BUCKET[/PREFIX]           Google Cloud Storage
//	azblob://CONTAINER[/PREFIX]    Azure Blob Storage
//	file:///FOLDER                 a folder. The first put creates it if its parent exists
//	mem://[NAME][/PREFIX]          memory of this process, shared by name
//
// Errors list all faults of a URL at once, with the most similar known names. No key can point outside of the prefix.
// Parse uses neither network nor disk.
//
// Options follow after a question mark. Those for s3 are:
//
//	region
//	endpoint      http(s)://HOST:PORT of a server other than AWS
//	path-style    the default is true if the endpoint is an IP address or localhost
//	ca            a PEM file with certificates to trust
//	bucket-owner  the account that must own the bucket
//	timeout
//
// Those for gs are endpoint, ca, anonymous (send no credentials) and timeout. Those for azblob are account, endpoint,
// path-style, ca and timeout.
//
// All stores have the options latency, distance, faults, throttle and seed, see package faultstore. A URL must not have
// credentials: they come from the usual sources of each cloud.
package open
