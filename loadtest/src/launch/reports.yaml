journey: orders
entry: [{ event: signed_up, max_age: 100d }]
policy: { purpose: service }
goals: [{ id: order, event: ordered, within: 30d, value: event.properties.total }]
steps:
  test: { experiment: { arms: { a: { weight: 1, next: greet }, b: { weight: 1, next: rest } } } }
  greet: { message: { content: help_with_bills, channels: [email] }, next: rest }
  rest: { delay: 30d }
