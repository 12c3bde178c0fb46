// Command provider is a stand-in for the Terraform providers aws, google and azurerm, so that Terraform can check
// modules without a registry or an account. The name under which it is started decides which provider it imitates.
//
// It knows only the names and types of some arguments, and whether they are required. It has none of the real
// providers' validation or defaults, and never contacts a cloud. If it is configured for a real plan, it fails with an
// error that says so.
//
// The command in extract generates the files schema-facts*.json from the published schemas that they name.
package main
