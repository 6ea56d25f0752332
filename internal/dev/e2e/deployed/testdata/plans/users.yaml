# Closed models: users that stall, are lost, or fail.

- name: later-workflow-misses-a-datacenter
  twodatacenters: true
  workflows: [{rate: 4, lasts: 15}, {users: 4, lasts: 15, pause: 0.7, after: true}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: kill, node: y-w1, at: 15.02, lasts: .inf}, {kind: kill, node: y-w2, at: 15.02, lasts: .inf}]

- name: later-workflow-of-users-after-outage
  twodatacenters: true
  workflows: [{rate: 4, lasts: 15}, {users: 4, lasts: 15, pause: 0.7, after: true}]
  thresholds: [{figure: error_rate, datacenter: y, limit: 1}]
  faults: [{kind: split, node: y-m1, at: 14.9, lasts: 20}]

- name: users-handover-degrade
  degrade: true
  workflows: [{users: 4, lasts: 60, cores: 2, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: term, node: x-w1, at: 5, lasts: .inf}]

- name: users-handover-to-nobody
  workflows: [{users: 4, lasts: 60, cores: 2, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: term, node: x-w1, at: 5, lasts: .inf}, {kind: term, node: x-w2, at: 5, lasts: .inf}]

- name: users-long-gate-outage
  workflows: [{users: 4, lasts: 60, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: power, node: gate, at: 5, lasts: 42}]

- name: users-long-manager-outage
  workflows: [{users: 4, lasts: 60, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: split, node: x-m1, at: 5, lasts: 50}]

- name: users-manager-dies
  workflows: [{users: 4, lasts: 60, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: kill, node: x-m1, at: 5, lasts: 40}]

- name: users-return-after-loss
  workflows: [{users: 4, lasts: 50, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: split, node: x-w1, at: 5, lasts: 20}]

- name: users-stall-errors
  workflows: [{users: 4, lasts: 25}]
  thresholds: [{figure: errors, limit: 1}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: x-w1, at: 5.3, lasts: 7}]

- name: users-stall-long
  workflows: [{users: 4, lasts: 20}]
  thresholds: [{figure: p50, limit: 2000}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: x-w1, at: 3.3, lasts: 12}]

- name: users-stall-max
  workflows: [{users: 4, lasts: 25}]
  thresholds: [{figure: max, limit: 2000}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: x-w1, at: 5.3, lasts: 2.5}]

- name: users-without-a-datacenter
  twodatacenters: true
  workflows: [{users: 4, lasts: 25, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: kill, node: y-m1, at: -1, lasts: 35}]

- name: failed-users-keep-their-pauses
  workflows: [{users: 4, lasts: 15, steps: [0, 2]}]
  thresholds: [{figure: p50, limit: 400}]
  episodes: [{target: slow}, {target: fails, from: 5, lasts: 2}]
  expect: {code: 1}

- name: users-with-iterations-are-handed-over
  workflows: [{users: 4, iterations: 80, pause: 0.7}]
  thresholds: [{figure: error_rate, limit: 1}]
  faults: [{kind: term, node: x-w1, at: 5, lasts: .inf}]
  expect: {code: 0}
