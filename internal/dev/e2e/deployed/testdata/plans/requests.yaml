# Retries, redirects and checks decide the outcome and the time of a request.

- name: retries-outlast-a-busy-target
  workflows: [{rate: 4, lasts: 10, retries: 2}]
  thresholds: [{figure: errors, limit: 1}, {figure: max, limit: 100}]
  episodes: [{target: busy, from: 2.9, lasts: 0.3}]
  expect: {code: 1}

- name: retries-of-steps-that-hang-at-the-end
  workflows: [{users: 3, lasts: 10, pause: 0.5, steps: [0.3, 0], retries: 2}]
  thresholds: [{figure: error_rate, limit: 1}, {figure: p50, step: a2, limit: 400}]
  episodes: [{target: hangs, from: 7, step: a2}]

- name: retries-end-with-a-cancellation
  workflows: [{rate: 4, lasts: 30, retries: 2}]
  episodes: [{target: hangs, from: 3}]
  actions: [{do: cancel, at: 6}]

- name: a-redirect-to-a-slow-page
  workflows: [{rate: 4, lasts: 10, redirects: 1}, {rate: 4, lasts: 10}]
  thresholds: [{figure: p50, workflow: a, limit: 400}, {figure: p50, workflow: b, limit: 400}]
  episodes: [{target: slow}, {target: moves}]
  expect: {code: 1}

- name: a-function-follows-redirects
  workflows: [{rate: 4, lasts: 5, redirects: 1, function: true}]
  episodes: [{target: moves}]
  expect: {code: 0}

- name: errors-with-a-good-status
  workflows: [{rate: 4, lasts: 10, check: without_json}, {rate: 4, lasts: 10}]
  thresholds: [{figure: error_rate, workflow: a, limit: 1}, {figure: error_rate, workflow: b, limit: 1}]
  episodes: [{target: garbles, from: 5}]
  expect: {code: 1}

- name: expected-errors
  workflows: [{rate: 4, lasts: 10, check: status}, {users: 2, lasts: 10, pause: 0.5, function: true, check: status}]
  thresholds: [{figure: errors, limit: 1}]
  episodes: [{target: fails, from: 5}]
  expect: {code: 0}

- name: a-check-of-the-time-with-a-retry
  workflows: [{rate: 4, lasts: 12, check: time, retries: 1}]
  thresholds: [{figure: errors, limit: 2}]
  episodes: [{target: hangs, from: 2, lasts: 2}]
  expect: {code: 1}
