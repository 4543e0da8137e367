# The default detectors, and two outcomes whose signals the test checks.
policy: shop
detectors: {}
bad_outcomes:
  abandoned: { after: payment_details, without: purchase, within: 1h }
  needs_support: { event: support_chat, within: 1h }
