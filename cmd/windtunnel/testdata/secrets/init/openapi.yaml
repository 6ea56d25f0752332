openapi: 3.0.0
info: {title: shop}
paths:
  /login:
    post:
      parameters: [{name: X-Api-Key, in: header, required: true, example: Mk7header4Zq}]
      requestBody: {content: {application/json: {example: {user: ann, password: Mk7json4Zq}}}}
