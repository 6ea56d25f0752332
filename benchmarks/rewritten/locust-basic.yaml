# examples/basic.py of locustio/locust at 407343d0.
# The users are divided among the tasks, instead of drawing one each time.
name: basic
target: ${env.BASE_URL:-http://127.0.0.1:3333}
users: ${env.USERS:-6}
duration: ${env.FOR:-1m}
pause: 2s..5s
workflows:
  - {name: index}
  - {name: stats, http: {url: /stats/requests}}
  - {name: page404, http: {url: /does_not_exist}}
