# yaml-language-server: $schema=journeyd.schema.json
# The policy for all sample journeys.
policy: house
purposes:
  marketing: { default: denied, channels: [email, push] }
  tracking: { default: granted }
channels:
  email: { suppress_on: [bounced, complained] }
caps:
  marketing_weekly: { max: 5, per: 7d, purposes: [marketing], then: skip }
quiet_hours: { from: "21:00", to: "08:00", except: [service] }
exclusive:
  offers: { journeys: [birthday, back_in_stock, win_back], then: defer }
tracking:
  consent: tracking
  purposes: [marketing, service]
  domains: [shop.example]
  utm: { medium: email, campaign: "{journey}" }
message_log: { keep_for: 30d, purposes: [marketing, service] }
# Turns on struggle detection, which holds back marketing while a customer has a problem.
detectors: {}
---
# yaml-language-server: $schema=journeyd.schema.json
# The name and the color in emails and in the preference center.
brand: shop
name: Sample shop
color: "#0f766e"
address: 1 Market Street, Springfield
