info: {name: Shop, _postman_id: x}
variable: [{key: base, value: 'http://shop.example'}, {key: size, value: 7}]
auth: {type: bearer, bearer: [{key: token, value: '{{token}}'}]}
event: [{listen: prerequest, script: {exec: ['pm.globals.set("a", 1)']}}]
item:
  - item:
      - name: login
        event: [{listen: test, script: {exec: ['pm.environment.set("token", pm.response.json().token)']}}]
        request:
          method: POST
          description: text
          proxy: {host: proxy.example}
          auth: {type: basic, basic: {username: ann, password: '{{password}}'}}
          header: [{key: X-A, value: '{{size}}'}, {key: X-Off, value: '1', disabled: true}]
          body: {mode: raw, raw: '{}', options: {raw: {language: json}}}
          url: '{{base}}/login'
        response: [{code: 200}]
  - name: order
    protocolProfileBehavior: {disableBodyPruning: true, strictSSL: false}
    request:
      auth: {type: apikey, apikey: [{key: key, value: k}, {key: value, value: v}, {key: in, value: query}]}
      body: {mode: urlencoded, urlencoded: [{key: a, value: '1', disabled: false}]}
      url:
        raw: 'https://shop.example:8443/orders/:id?q=1'
        protocol: https
        host: [shop, example]
        port: '8443'
        path: [orders, ':id']
        query: [{key: q, value: '1'}]
        variable: [{key: id, value: '5'}]
  - name: upload
    request:
      method: PUT
      auth: {type: digest, digest: [{key: realm, value: r}]}
      url: '{{base}}/upload'
      body:
        mode: formdata
        formdata: [{key: a, value: '{}', contentType: application/json}, {key: b, type: file, src: b.png}]
  - name: search
    request:
      method: POST
      url: '{{base}}/graphql'
      body: {mode: graphql, graphql: {query: '{a}', operationName: A, variables: '{"n": 1}'}}
