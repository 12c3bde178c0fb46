#!/usr/bin/env bash
# DuckDB as a Python library. DuckDB's makers publish its extensions in no registry, so these packages are somebody else's copies. None of
# their Python code runs: the driver loads only the extensions' files, and DuckDB refuses a file that its makers haven't signed.
exec "$(dirname "$0")/../python-client.sh" duckdb duckdb_driver.py duckdb==1.5.5 duckdb-extension-{avro,httpfs,iceberg}==1.5.5
