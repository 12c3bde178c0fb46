package glue

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/glue"
)

// call is a method of the SDK's client.
type call[In, Out any] func(context.Context, *In, ...func(*glue.Options)) (*Out, error)

// api has the calls of Glue that a Copier makes. With the SDK's client in its place, the linker would keep all 300: see package iamapi.
type api struct {
	createDatabase call[glue.CreateDatabaseInput, glue.CreateDatabaseOutput]
	deleteDatabase call[glue.DeleteDatabaseInput, glue.DeleteDatabaseOutput]
	getDatabases   call[glue.GetDatabasesInput, glue.GetDatabasesOutput]
	createTable    call[glue.CreateTableInput, glue.CreateTableOutput]
	updateTable    call[glue.UpdateTableInput, glue.UpdateTableOutput]
	deleteTable    call[glue.DeleteTableInput, glue.DeleteTableOutput]
	getTables      call[glue.GetTablesInput, glue.GetTablesOutput]
}

func newAPI(config aws.Config) api {
	c := glue.NewFromConfig(config)
	return api{c.CreateDatabase, c.DeleteDatabase, c.GetDatabases, c.CreateTable, c.UpdateTable, c.DeleteTable, c.GetTables}
}

// GetDatabases is for the SDK's paginator.
func (a api) GetDatabases(ctx context.Context, in *glue.GetDatabasesInput, options ...func(*glue.Options)) (*glue.GetDatabasesOutput, error) {
	return a.getDatabases(ctx, in, options...)
}

// GetTables is for the SDK's paginator.
func (a api) GetTables(ctx context.Context, in *glue.GetTablesInput, options ...func(*glue.Options)) (*glue.GetTablesOutput, error) {
	return a.getTables(ctx, in, options...)
}
