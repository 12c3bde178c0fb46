package controlpb

// SchemaRules is the first version of the log's rules with the schema registry. Older control nodes must not get commits that name schemas.
const SchemaRules = 10
