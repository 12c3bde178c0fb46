"""PyIceberg, and moto as a stand-in for AWS Glue.

    driver version
    driver glue HOST:PORT
    driver queries SETTINGS

runs the Python code in the file SETTINGS. Then it answers each line of input, which is an expression for a list of rows,
with a line of JSON: {"rows": [[...]]} or {"error": "..."}. The expressions can call scan.
"""

import datetime
import json
import pathlib
import sys

import pyiceberg

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)


def cell(value):
    """Returns what the queries of the other engines make of a value."""
    if isinstance(value, bytes):
        return value.hex().upper()
    if isinstance(value, datetime.datetime):
        return (value - EPOCH) // datetime.timedelta(milliseconds=1)
    if isinstance(value, list):  # of headers
        return cell(value[0]["value"])
    return value


def scan(table, columns, where="true"):
    rows = table.scan(row_filter=where, selected_fields=tuple(columns.split())).to_arrow().to_pylist()
    return [[cell(row[name]) for name in columns.split()] for row in rows]


def main():
    if sys.argv[1] == "version":
        print("PyIceberg", pyiceberg.__version__)
        return
    if sys.argv[1] == "glue":
        from moto import server

        host, port = sys.argv[2].split(":")
        server.main(["--host", host, "--port", port])
        return
    names = {"scan": scan}
    exec(pathlib.Path(sys.argv[2]).read_text(), names)
    for query in sys.stdin:
        try:
            answer = {"rows": eval(query, names)}
        except Exception as error:
            answer = {"error": repr(error)}
        print(json.dumps(answer), flush=True)


main()
