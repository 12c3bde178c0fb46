// Package machine proves this machine's identity at AWS, Google and Azure to others, with tokens that its cloud signs.
//
// Errors that another attempt would get again have the class identity.ErrRefused.
package machine
