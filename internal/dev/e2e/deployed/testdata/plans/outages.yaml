# Outages must not change what is said about the target.

- name: deadline-by-wrong-clock
  workflows: [{rate: 4, lasts: 40}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: power, node: gate, at: 5, lasts: 2, ahead: 300}]

- name: handover-in-the-warm-up
  warmup: 24
  workflows: [{rate: 8, lasts: 40, steps: [0.3, 0]}]
  thresholds: [{figure: p95, limit: 400}]
  episodes: [{target: slow, lasts: 22}]
  faults: [{kind: term, node: x-w1, at: 1, lasts: .inf}]

- name: one-way-outage
  workflows: [{rate: 4, lasts: 25}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: deaf, node: x-m1, at: 0.012, lasts: 70}]

- name: rate-counts-a-wait
  workflows: [{rate: 4, lasts: 15}, {rate: 4, lasts: 15, after: true}]
  thresholds: [{figure: rate, workflow: b, limit: 3}]
  faults: [{kind: power, node: gate, at: 13, lasts: 20}]

- name: short-stall-max
  workflows: [{rate: 8, lasts: 60}]
  thresholds: [{figure: max, limit: 400}]
  faults: [{kind: pause, node: x-w1, at: 5, lasts: 0.55}]

- name: small-part-is-lost
  degrade: true
  workflows: [{rate: 100, lasts: 20}, {rate: 1, lasts: 20, cores: 2}]
  thresholds: [{figure: errors, workflow: b, limit: 1}]
  episodes: [{target: fails, from: 8, lasts: 1, workflow: b}]
  faults: [{kind: kill, node: x-w2, at: 4, lasts: .inf}]

- name: stall-at-the-end
  workflows: [{rate: 4, lasts: 15}]
  thresholds: [{figure: p95, limit: 2000}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: x-w1, at: 14.8, lasts: 2.5}]

- name: stall-in-the-second-step
  workflows: [{rate: 4, lasts: 25, steps: [0.3, 0]}]
  thresholds: [{figure: errors, step: a2, limit: 1}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: x-w1, at: 5, lasts: 4}]

- name: stalled-worker
  workflows: [{rate: 100, lasts: 20}, {rate: 1, lasts: 20, cores: 2}]
  thresholds: [{figure: p95, workflow: b, limit: 400}]
  faults: [{kind: pause, node: x-w2, at: 5, lasts: 6}]

- name: handover-of-hanging-requests
  workflows: [{rate: 5, lasts: 45}]
  thresholds: [{figure: error_rate, limit: 1}]
  episodes: [{target: hangs, from: 4, lasts: 1}]
  faults: [{kind: term, node: x-w1, at: 5, lasts: .inf}]

- name: lost-worker-and-a-broken-target
  workflows: [{rate: 8, lasts: 25, cores: 3}]
  thresholds: [{figure: error_rate, limit: 1}]
  episodes: [{target: fails}]
  faults: [{kind: kill, node: x-w1, at: 5, lasts: .inf}]
  expect: {code: 1}
