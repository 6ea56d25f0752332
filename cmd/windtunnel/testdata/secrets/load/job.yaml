name: secrets
target: ${env.TARGET}
x-common: &common {rate: 20/s, duration: 300ms}
workflows:
  - name: login
    <<: *common
    http: {url: /login, bearer: "${secrets.DECLARED}"}
    provide: {t: {json: /access_token}}
  - {name: passed-on, <<: *common, after: [login], http: {url: "/echo/${login.t}"}}
  - name: slow-login
    <<: *common
    http: {url: /login}
    checks: {json: {/role: admin}}
  - name: declared
    <<: *common
    http: {url: "/echo/${secrets.DECLARED}?q=${secrets.DECLARED}", basic: "ann:${secrets.DECLARED}", json: {a: "${secrets.DECLARED}"}}
  - name: redirected
    <<: *common
    http: {url: "/away/${secrets.DECLARED}", redirects: 5}
  - name: refused
    <<: *common
    after: [lines]
    http: {headers: {X-Note: "${secrets.DECLARED} ${lines.line}"}}
  - {name: lines, <<: *common, http: {url: /login}, provide: {line: {json: /line}}}
  - name: literal
    <<: *common
    http:
      url: /echo?api_key=Mk7query4Zq
      basic: ann:Mk7basic4Zq
      headers: {X-Api-Key: Mk7header4Zq, Cookie: session=Mk7cookie4Zq}
      form: {client_secret: Mk7form4Zq, database: "postgres://ann:Mk7url4Zq@db/shop"}
  - {name: xml, <<: *common, http: {url: /echo, body: "<login><Password>Mk7xml4Zq</Password></login>"}}
  - {name: multipart, <<: *common, http: {url: /echo, multipart: {password: Mk7part4Zq}}}
  - name: steps
    <<: *common
    data: {file: users.csv}
    steps:
      - {name: login, http: {url: /login}, provide: {r: {json: /refresh_token}}}
      - {name: use, http: {url: "/echo/${r}", json: {user: "${email}", word: "${password}", token: Mk7json4Zq}}}
  - {name: invalid, <<: *common, http: {url: /invalid, json: {email: ann, password: Mk7json4Zq}}}
  - {name: expired, <<: *common, http: {url: /expired, bearer: Mk7header4Zq}}
  - {name: missing, <<: *common, http: {url: /orders/1}}
  - {name: limited, <<: *common, http: {url: /limited}}
  - {name: crashed, <<: *common, http: {url: /crashed, json: {pin: "${secrets.SHORT}"}}}
