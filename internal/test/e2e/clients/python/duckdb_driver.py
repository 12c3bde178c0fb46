"""DuckDB, inside this process.

    driver version
    driver queries SETTINGS

runs the SQL in the file SETTINGS. Then it answers each line of input, which is a query, with a line of JSON:
{"rows": [[...]]} or {"error": "..."}.
"""

import json
import pathlib
import sys
import sysconfig

import duckdb


def main():
    if sys.argv[1] == "version":
        print("DuckDB", duckdb.__version__)
        return
    # As in builds that load nothing by themselves. The settings download no extension that is installed already.
    config = {"autoinstall_known_extensions": False, "autoload_known_extensions": False}
    database = duckdb.connect(config={**config, "allow_community_extensions": False, "extension_directory": "extensions"})
    database.execute("SET custom_extension_repository = 'no-repository'")  # a folder, so that a mistake reaches no network
    packages = pathlib.Path(sysconfig.get_path("purelib"))
    for name in ("httpfs", "avro", "iceberg"):
        (extension,) = packages.glob(f"duckdb_extension_{name}/extensions/*/{name}.duckdb_extension")
        database.execute(f"INSTALL '{extension}'")
    database.execute(pathlib.Path(sys.argv[2]).read_text())
    for query in sys.stdin:
        try:
            answer = {"rows": database.execute(query).fetchall()}
        except duckdb.Error as error:
            answer = {"error": str(error)}
        print(json.dumps(answer), flush=True)


main()
