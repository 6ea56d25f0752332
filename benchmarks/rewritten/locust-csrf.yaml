# examples/csrf_form_authentication.py of locustio/locust at 407343d0.
# The redirect is a step of its own, because no check reads the last URL.
name: csrf
target: ${env.BASE_URL:-http://127.0.0.1:3333}
users: ${env.USERS:-6}
duration: ${env.FOR:-1m}
workflows:
  - name: authenticate
    steps:
      - {name: form, http: {url: /sign-in}, provide: {token: {regex: '<form.*name="authenticity_token"[^>]*value="([^"]*)"'}}}
      - name: sign-in
        http: {url: /sign-in, form: {"user[email]": username, "user[password]": password, authenticity_token: "${token}"}}
        checks: {headers: {Location: welcome}}
        provide: {next: {header: Location, regex: '^/(.*)'}}
      - {name: welcome, http: {url: "/${next|raw}"}, pause: 2s..5s}
