# For the node that has the connector.
journey: hook
entry: [ { event: hook } ]
steps:
  tell: { call: { webhook: crm, input: { given: entry.properties } } }
