# The user stops or changes a job, or a threshold aborts it, around outages.

- name: abort-by-a-stall
  workflows: [{rate: 4, lasts: 60}]
  thresholds: [{figure: p95, limit: 400, abort: true}]
  faults: [{kind: pause, node: x-w1, at: 12, lasts: 4}]

- name: abort-by-a-stall-in-long-iterations
  workflows: [{rate: 4, lasts: 30, steps: [2, 0]}]
  thresholds: [{figure: p95, limit: 400, abort: true}]
  faults: [{kind: pause, node: x-w1, at: 12, lasts: 4}]

- name: abort-full-disk-then-restart
  workflows: [{rate: 4, lasts: 120}]
  thresholds: [{figure: error_rate, limit: 10, abort: true}]
  episodes: [{target: fails, from: 11, lasts: 5}]
  faults: [{kind: full disk, node: gate, at: 9, lasts: 12}, {kind: power, node: gate, at: 20, lasts: 3}]

- name: abort-in-flight-kill-manager
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: kill, node: x-m1, at: 13, lasts: 7}]

- name: abort-in-flight-mute-manager
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: mute, node: x-m1, at: 13, lasts: 20}]

- name: abort-in-flight-pause-gate
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: gate, at: 13, lasts: 20}]

- name: abort-in-flight-pause-user
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: pause, node: user, at: 13, lasts: 15}]

- name: abort-in-flight-power-worker
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: power, node: x-w1, at: 13, lasts: 30}]

- name: abort-in-flight-slow-disk-gate
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: slow disk, node: gate, at: 13, lasts: 9}]

- name: abort-in-flight-split-worker
  workflows: [{rate: 4, lasts: 45, cores: 2}]
  thresholds: [{figure: max, limit: 2000, abort: true}]
  episodes: [{target: slow}]
  faults: [{kind: split, node: x-w1, at: 13, lasts: 9}]

- name: abort-on-a-later-workflow
  workflows: [{rate: 4, lasts: 15}, {rate: 4, lasts: 15, steps: [0.3, 0], after: true}]
  thresholds: [{figure: p95, step: b2, limit: 400, abort: true}]

- name: abort-on-half-of-the-data
  workflows: [{rate: 4, lasts: 40}, {rate: 8, lasts: 40, cores: 2}]
  thresholds: [{figure: error_rate, limit: 10, abort: true}]
  episodes: [{target: fails, from: 10, lasts: 4, workflow: a}]
  faults: [{kind: mute, node: x-w2, at: 6, lasts: 9}]

- name: abort-while-the-client-is-cut-off
  workflows: [{rate: 4, lasts: 60}]
  thresholds: [{figure: error_rate, limit: 10, abort: true}]
  episodes: [{target: fails, from: 8, lasts: 5}]
  faults: [{kind: split, node: user, at: 5, lasts: 20}]

- name: abort-without-a-ledger
  workflows: [{rate: 4, lasts: 90}]
  thresholds: [{figure: error_rate, limit: 1, abort: true}]
  episodes: [{target: fails, from: 14}]
  faults: [{kind: slow disk, node: gate, at: 12, lasts: 50}]

- name: cancel-full-disk-then-restart
  workflows: [{rate: 4, lasts: 120}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: cancel, at: 8}]
  faults:
    - {kind: full disk, node: gate, at: 5, lasts: 6}
    - {kind: power, node: gate, at: 10, lasts: 3}
    - {kind: kill, node: x-m1, at: 10, lasts: 3}

- name: interrupt-full-disk-all-restart
  workflows: [{rate: 4, lasts: 120}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: interrupt, at: 8}]
  faults:
    - {kind: full disk, node: gate, at: 5, lasts: 40}
    - {kind: kill, node: x-m1, at: 41, lasts: 3}
    - {kind: kill, node: x-w1, at: 41, lasts: 3}
    - {kind: kill, node: x-w2, at: 41, lasts: 3}
    - {kind: power, node: gate, at: 44, lasts: 3}

- name: interrupted-submission
  workflows: [{rate: 4, lasts: 90}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: interrupt, at: 1}]
  faults: [{kind: slow disk, node: gate, at: -1, lasts: 2}]

- name: pause-by-wrong-clock
  workflows: [{rate: 4, lasts: 50}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: pause, at: 12}]
  faults: [{kind: power, node: gate, at: 3, lasts: 2, ahead: 30}]

- name: pause-misses-a-workflow
  workflows: [{rate: 4, lasts: 15}, {rate: 4, lasts: 15, after: true}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: pause, at: 8}]

- name: pause-then-handover
  standby: true
  workflows: [{rate: 4, lasts: 45}, {rate: 4, lasts: 15, after: true}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: pause, at: 4}]
  faults:
    - {kind: term, node: x-w1, at: 8, lasts: .inf}
    - {kind: power, node: gate, at: 12, lasts: 4}
    - {kind: kill, node: x-m1, at: 20, lasts: .inf}

- name: pause-then-takeover
  workflows: [{rate: 4, lasts: 45}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: pause, at: 4}]
  faults: [{kind: kill, node: x-w1, at: 8, lasts: .inf}]

- name: paused-job-loses-workers
  workflows: [{rate: 4, lasts: 40}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: pause, at: 5}]
  faults: [{kind: kill, node: x-w1, at: 9, lasts: .inf}, {kind: kill, node: x-w2, at: 9, lasts: .inf}]

- name: rate-then-takeover
  workflows: [{rate: 8, lasts: 45}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: rate, at: 4, rate: 2}]
  faults: [{kind: kill, node: x-w1, at: 8, lasts: .inf}, {kind: power, node: gate, at: 12, lasts: 4}]

- name: stop-is-lost-with-the-gate
  workflows: [{rate: 4, lasts: 90}]
  thresholds: [{figure: error_rate, limit: 1}]
  actions: [{do: interrupt, at: 8}]
  faults: [{kind: power, node: gate, at: 6, lasts: 20}]

- name: stop-while-a-manager-is-deaf
  workflows: [{rate: 4, lasts: 25, steps: [2, 0]}]
  actions: [{do: interrupt, at: 20.58}]
  faults: [{kind: deaf, node: x-m1, at: 19.97, lasts: 20}]

- name: stop-while-the-opening-is-repeated
  workflows: [{rate: 4, lasts: 25, steps: [2, 0]}]
  actions: [{do: interrupt, at: 20.58}]
  faults: [{kind: deaf, node: x-m1, at: 0.012, lasts: 70}]

- name: abort-while-a-worker-is-being-lost
  degrade: true
  workflows: [{rate: 4, lasts: 40}, {rate: 8, lasts: 40, cores: 2}]
  thresholds: [{figure: error_rate, limit: 10, abort: true}]
  episodes: [{target: fails, from: 10, lasts: 4, workflow: a}]
  faults: [{kind: mute, node: x-w2, at: 3.18, lasts: 20}]
