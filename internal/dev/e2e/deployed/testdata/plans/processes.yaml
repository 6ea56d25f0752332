# A process fails in the middle of a job. The exit code must show whether the result is complete.
# After a short pause the others continue with a process. After a long one, they have given it up.

- &processes
  name: worker-killed
  twodatacenters: true
  noledger: true
  lenient: true
  workflows: [{rate: 12, lasts: 40, cores: 3}] # a shard on each worker, and a core for one that takes over
  faults: [{kind: kill, node: x-w1, at: 2, lasts: .inf}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1], prints: [worker x-w1 in x was lost, more requests]}

- name: worker-killed-and-restarted
  <<: *processes
  faults: [{kind: kill, node: x-w1, at: 2}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1]}

- name: worker-killed-with-accept-lost
  <<: *processes
  acceptlost: true
  faults: [{kind: kill, node: x-w1, at: 2, lasts: .inf}]
  expect: {code: 0, state: COMPLETED, lost: [x-w1], prints: [with an incomplete result, worker x-w1 in x was lost]}

- name: worker-without-power
  <<: *processes
  faults: [{kind: power, node: x-w1, at: 2, lasts: .inf}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1]}

- name: worker-paused-briefly
  <<: *processes
  faults: [{kind: pause, node: x-w1, at: 2, lasts: 2}]
  expect: {code: 0, state: COMPLETED}

- name: worker-paused-for-long
  <<: *processes
  faults: [{kind: pause, node: x-w1, at: 2, lasts: 20}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1]}

- name: worker-paused-for-good
  <<: *processes
  faults: [{kind: pause, node: x-w1, at: 2, lasts: .inf}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1]}

- name: worker-terminated
  <<: *processes
  faults: [{kind: term, node: x-w1, at: 2, lasts: .inf}]
  expect: {code: 0, state: COMPLETED}

- name: worker-terminated-and-restarted
  <<: *processes
  faults: [{kind: term, node: x-w1, at: 2}]
  expect: {code: 0, state: COMPLETED}

- name: manager-killed
  <<: *processes
  faults: [{kind: kill, node: x-m1, at: 2, lasts: .inf}]
  expect: {code: 4, state: PARTIAL}

- name: manager-killed-and-restarted
  <<: *processes
  faults: [{kind: kill, node: x-m1, at: 2}]
  expect: {code: 0, state: COMPLETED}

- name: manager-without-power-and-restarted
  <<: *processes
  faults: [{kind: power, node: x-m1, at: 2}]
  expect: {code: 0, state: COMPLETED}

- name: manager-paused-briefly
  <<: *processes
  faults: [{kind: pause, node: x-m1, at: 2, lasts: 2}]
  expect: {code: 0, state: COMPLETED}

- name: manager-paused-for-long
  <<: *processes
  faults: [{kind: pause, node: x-m1, at: 2, lasts: 20}]
  expect: {code: 4, state: COMPLETED, lost: [x-w1, x-w2]}

- name: manager-paused-for-good
  <<: *processes
  faults: [{kind: pause, node: x-m1, at: 2, lasts: .inf}]
  expect: {code: 4, state: PARTIAL}

- name: manager-terminated
  <<: *processes
  faults: [{kind: term, node: x-m1, at: 2, lasts: .inf}]
  expect: {code: 4, state: PARTIAL}

- name: manager-terminated-and-restarted
  <<: *processes
  faults: [{kind: term, node: x-m1, at: 2}]
  expect: {code: 0, state: COMPLETED}

- name: datacenter-paused-for-long
  <<: *processes
  faults:
    - {kind: pause, node: x-m1, at: 2, lasts: 20}
    - {kind: pause, node: x-w1, at: 2, lasts: 20}
    - {kind: pause, node: x-w2, at: 2, lasts: 20}
  expect: {code: 4, state: COMPLETED, lost: [x-w1, x-w2]}

- name: gate-killed
  <<: *processes
  faults: [{kind: kill, node: gate, at: 2, lasts: .inf}]
  expect: {code: 4, state: RUNNING}

- name: gate-killed-and-restarted
  <<: *processes
  faults: [{kind: kill, node: gate, at: 2}]
  expect: {code: 4, state: RUNNING}

- name: gate-paused-briefly
  <<: *processes
  faults: [{kind: pause, node: gate, at: 2, lasts: 2}]
  expect: {code: 0, state: COMPLETED}

- name: gate-paused-for-long
  <<: *processes
  faults: [{kind: pause, node: gate, at: 2, lasts: 20}]
  expect: {code: 0, state: COMPLETED}

- name: gate-paused-for-good
  <<: *processes
  faults: [{kind: pause, node: gate, at: 2, lasts: .inf}]
  expect: {code: 4, state: RUNNING}

- name: gate-terminated
  <<: *processes
  faults: [{kind: term, node: gate, at: 2, lasts: .inf}]
  expect: {code: 0, state: COMPLETED}

- name: gate-terminated-before-the-end
  <<: *processes
  workflows: [{rate: 4, lasts: 60}]
  faults: [{kind: term, node: gate, at: 2, lasts: .inf}]
  expect: {code: 4, state: CANCELLED, prints: [the gate was stopped]}

- name: client-paused-for-long
  <<: *processes
  faults: [{kind: pause, node: user, at: 2, lasts: 20}]
  expect: {code: 0, state: COMPLETED}

- name: client-terminated
  <<: *processes
  actions: [{do: terminate, at: 2}]
  faults: []
  expect: {code: 130, state: CANCELLED}
