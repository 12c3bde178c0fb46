# The access config, for isthmus apply -f. The holder of a certificate belongs only to the group that
# its URI names.
groups:
  - {name: prod, roles: [produce, jobs]}
  - {name: analytics, roles: [fetch], note: another account}
grants:
  - {name: prod-events, group: prod, share: default, access: produce, create: true}
  - {name: prod-jobs, group: prod, share: "*", access: jobs}
  - {name: analytics-events, group: analytics, share: default, access: fetch, topic: events}
bindings:
  - name: operators
    match: {method: mtls, uri: "spiffe://lab/operator"}
    grant: {admin: true}
  - name: prod-agents
    match: {method: mtls, uri: "spiffe://lab/prod/*"}
    grant: {group: prod, roles: [produce, jobs]}
  - name: analytics-agents
    match: {method: mtls, uri: "spiffe://lab/analytics/*"}
    grant: {group: analytics, roles: [fetch], id_prefixes: ["*"]}
