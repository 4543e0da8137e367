# yaml-language-server: $schema=journeyd.schema.json
# The policy for all sample journeys.
policy: house
purposes:
  marketing: { default: denied, channels: [email, push] }
channels:
  email: { suppress_on: [bounced, complained] }
caps:
  marketing_weekly: { max: 5, per: 7d, purposes: [marketing], then: skip }
quiet_hours: { from: "21:00", to: "08:00", except: [service] }
exclusive:
  offers: { journeys: [birthday, back_in_stock, win_back], then: defer }
