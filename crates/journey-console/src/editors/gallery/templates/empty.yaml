journey: new_journey
title: Untitled journey
entry: []
policy: { purpose: marketing }
steps: {}
