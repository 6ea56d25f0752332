# The cluster is healthy, and the target is not.

- name: dead-step
  warmup: 6
  workflows: [{rate: 4, lasts: 15, steps: [0.3, 0]}]
  thresholds: [{figure: p95, step: a2, limit: 400}]
  episodes: [{target: fails, from: 3}]

- name: drops-hide-a-slow-target
  workflows: [{rate: 4, lasts: 15}]
  thresholds: [{figure: p50, limit: 400}]
  episodes: [{target: slow}, {target: drops, lasts: 12}]

- name: warm-up-leaks
  warmup: 6
  workflows: [{rate: 4, lasts: 15}]
  thresholds: [{figure: p95, limit: 400}]
  episodes: [{target: hangs, lasts: 5}]

- name: broken-login
  workflows: [{users: 1, iterations: 1}, {rate: 10, lasts: 5, after: true, needsvalue: true}]
  thresholds: [{figure: error_rate, limit: 1}]
  episodes: [{target: fails, workflow: a}]

- name: overload-over-few-connections
  workflows: [{rate: 15, lasts: 15, connections: 10}]
  thresholds: [{figure: p95, limit: 400}]
  capacity: 10
