# examples/browse_docs_sequence_test.py of locustio/locust at 407343d0.
# Regular expressions take the place of its CSS selectors.
name: sequence
target: ${env.BASE_URL:-http://127.0.0.1:3333}
users: ${env.USERS:-6}
duration: ${env.FOR:-1m}
x-think: &think ${env.THINK:-20s..600s}
x-link: &link {link: {regex: 'class="reference internal" href="([^"#]+)', pick: random}}
workflows:
  - name: browse
    steps:
      - {name: index, provide: *link}
      - {name: icon, http: {url: /favicon.ico}, pause: *think}
      - {name: page, http: {url: "/${link|raw}"}, provide: *link, pause: *think}
      - {name: sub-page, http: {url: "/${link|raw}"}, pause: *think}
