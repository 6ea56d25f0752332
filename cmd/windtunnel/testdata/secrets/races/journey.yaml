name: journey
target: http://127.0.0.1:8080
workflows:
  - name: day
    data: {file: users.csv}
    steps:
      - name: login
        http: {url: /login, basic: "ann:Mk7basic4Zq", json: {password: "${password}"}}
        provide: {t: {json: /access_token}}
      - name: like
        http:
          url: /like
          headers: {X-Api-Key: Mk7header4Zq}
          json: {a: "${secrets.DECLARED}", b: "${password}", c: "${t}", token: Mk7json4Zq, note: a-body}
