package table

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// engineLogin is what an engine needs. None of its fields can have a character that a setting must escape.
type engineLogin struct{ URL, ID, Secret string }

// engines has the settings of each engine. In each, the catalog is called lake.
var engines = []struct{ name, title, settings string }{
	{"duckdb", "DuckDB", `INSTALL httpfs; INSTALL avro; INSTALL iceberg; LOAD httpfs; LOAD avro; LOAD iceberg;
CREATE SECRET lake (TYPE iceberg, CLIENT_ID '$ID', CLIENT_SECRET '$SECRET', OAUTH2_SERVER_URI '$URL/v1/oauth/tokens');
ATTACH 'lake' AS lake (TYPE iceberg, ENDPOINT '$URL', SECRET lake);
`},
	{"pyiceberg", "PyIceberg", `from pyiceberg.catalog import load_catalog
lake = load_catalog("lake", **{"uri": "$URL", "credential": "$ID:$SECRET", "oauth2-server-uri": "$URL/v1/oauth/tokens"})
`},
	{"spark", "Spark (spark-defaults.conf)", `spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog
spark.sql.catalog.lake.type=rest
spark.sql.catalog.lake.cache-enabled=false
spark.sql.catalog.lake.uri=$URL
spark.sql.catalog.lake.rest.auth.type=oauth2
spark.sql.catalog.lake.oauth2-server-uri=$URL/v1/oauth/tokens
spark.sql.catalog.lake.credential=$ID:$SECRET
spark.sql.catalog.lake.header.X-Iceberg-Access-Delegation=vended-credentials
`},
	{"clickhouse", "ClickHouse", `SET allow_experimental_database_iceberg = 1;
CREATE DATABASE lake ENGINE = DataLakeCatalog('$URL/v1') SETTINGS catalog_type = 'rest', warehouse = 'lake', catalog_credential = '$ID:$SECRET', oauth_server_uri = '$URL/v1/oauth/tokens';
`},
	{"trino", "Trino (etc/catalog/lake.properties)", `# Needs Trino 471 or later.
connector.name=iceberg
iceberg.catalog.type=rest
iceberg.rest-catalog.uri=$URL
iceberg.rest-catalog.security=OAUTH2
iceberg.rest-catalog.oauth2.credential=$ID:$SECRET
iceberg.rest-catalog.vended-credentials-enabled=true
iceberg.rest-catalog.view-endpoints-enabled=false
fs.native-s3.enabled=true
`},
	{"snowflake", "Snowflake", `CREATE CATALOG INTEGRATION lake CATALOG_SOURCE = ICEBERG_REST TABLE_FORMAT = ICEBERG
  REST_CONFIG = (CATALOG_URI = '$URL' CATALOG_NAME = 'lake' ACCESS_DELEGATION_MODE = VENDED_CREDENTIALS)
  REST_AUTHENTICATION = (TYPE = OAUTH OAUTH_CLIENT_ID = '$ID' OAUTH_CLIENT_SECRET = '$SECRET' OAUTH_ALLOWED_SCOPES = ('catalog'))
  ENABLED = TRUE;
CREATE DATABASE lake LINKED_CATALOG = (CATALOG = 'lake' ALLOWED_WRITE_OPERATIONS = NONE);
`},
}

// engineNames returns the names of the engines.
func engineNames() (names []string) {
	for _, e := range engines {
		names = append(names, e.name)
	}
	return names
}

// parseEngine returns the name of an engine as engineNames has it.
func parseEngine(text string) (string, error) {
	name := strings.ToLower(strings.TrimSpace(text))
	switch near := units.Nearest(name, engineNames()); {
	case slices.Contains(engineNames(), name):
		return name, nil
	case name == "athena" || name == "databricks":
		return "", fmt.Errorf("%q reads tables from Glue, and needs no login: see isthmus catalog --glue, and docs/use/tables.md#query-engines", text)
	case near != "":
		return "", fmt.Errorf("%q: did you mean %s?", text, near)
	}
	return "", fmt.Errorf("%q: use one of %s, or leave it out for another engine", text, strings.Join(engineNames(), ", "))
}

// settings returns the settings of an engine, and a heading for them.
func (l engineLogin) settings(name string) (title, settings string) {
	e := engines[slices.Index(engineNames(), name)]
	return e.title, strings.NewReplacer("$URL", l.URL, "$ID", l.ID, "$SECRET", l.Secret).Replace(e.settings)
}
