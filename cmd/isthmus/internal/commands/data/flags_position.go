package data

// positionHelp describes what records.ParsePosition reads.
const positionHelp = `beginning, end, an offset such as 42, a number of records before the end such as -10, or a time: 2026-11-24T12:00:00Z,
2026-11-24, @1795521600 in seconds or milliseconds since 1970, or a duration ago such as 8h or 7d. Offsets and numbers count in each
partition.`
