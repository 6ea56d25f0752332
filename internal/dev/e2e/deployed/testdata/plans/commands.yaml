# What the scenarios cannot run: Go functions, --find-rate, compare, and a run without a cluster.

- name: function-with-a-failing-step
  workflows: [{rate: 6, lasts: 10, function: true}]
  thresholds: [{figure: error_rate, step: a2, limit: 1}]
  episodes: [{target: fails, step: a2, from: 5}]

- name: function-of-users-with-a-slow-step
  workflows: [{users: 2, lasts: 10, pause: 0.5, function: true}]
  thresholds: [{figure: p95, step: a1, limit: 400}, {figure: errors, limit: 1}]
  episodes: [{target: slow, step: a2}]

- name: function-outlives-its-manager
  standby: true
  workflows: [{rate: 4, lasts: 20, function: true}]
  faults: [{kind: kill, node: x-m1, at: 5, lasts: .inf}]
  expect: {code: 0}

- name: function-with-dropped-connections
  workflows: [{rate: 6, lasts: 10, function: true}]
  episodes: [{target: drops}]

- name: failed-functions-keep-their-pace
  workflows: [{users: 4, lasts: 10, pause: 0.7, function: true}]
  thresholds: [{figure: error_rate, limit: 100}]
  episodes: [{target: drops}, {target: slow, lasts: 4}]
  expect: {code: 0}

- name: find-rate-of-a-journey
  local: true
  findrate: true
  workflows: [{rate: 2, lasts: 600, steps: [20, 0]}]
  thresholds: [{figure: p95, limit: 500}]
  capacity: 6

- name: find-rate-over-few-connections
  findrate: true
  workflows: [{rate: 2, lasts: 600, connections: 2}]
  thresholds: [{figure: p95, limit: 900}]
  capacity: 6

- &comparison
  name: compare-with-the-same-target
  local: true
  compare: true
  warmup: 3
  workflows: [{rate: 10, lasts: 15}]

- name: compare-with-a-slow-target
  <<: *comparison
  episodes: [{target: slow, from: 6}]

- name: compare-with-a-crashed-target
  <<: *comparison
  episodes: [{target: crashes, from: 6}]

- name: local-users-stand-still
  local: true
  workflows: [{users: 4, lasts: 20}]
  thresholds: [{figure: p99, limit: 2000}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: user, at: 5.3, lasts: 6}]
