change_set: cold_week
reason: Engineers and the call centre are needed for outages
changes:
  - pause: tariff_upsell
  - reschedule: meter_visit
    to: +60d
  - accelerate: meter_reading
    segment: struggling_with_reading
    step: wait
    skip_to: help
