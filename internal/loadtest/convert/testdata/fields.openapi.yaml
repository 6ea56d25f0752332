openapi: 3.1.0
info: {title: Shop, version: "1", description: text}
x-unused: 1
servers: [{url: 'https://{region}.shop.example/v1', variables: {region: {default: eu}}}]
security: [{id: [], key: []}]
paths:
  /orders/{id}:
    summary: text
    parameters: [{name: id, in: path, required: true, style: label, schema: {type: integer, minimum: 5, maximum: 9}}]
    get:
      operationId: getOrder
      tags: [orders]
      servers: [{url: /v2}]
      parameters:
        - {name: fields, in: query, required: true, explode: false, example: [a, b]}
        - {name: unused-page, in: query, schema: {type: integer}}
        - {name: X-Day, in: header, required: true, schema: {type: string, format: date}}
        - {name: filter, in: query, required: true, content: {application/json: {example: {a: 1}}}}
        - $ref: '#/components/parameters/Theme'
      responses: {200: {description: text}}
    put:
      security: [{login: []}]
      callbacks: {done: {}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}}
    post:
      security: [{unused-digest: []}]
      requestBody:
        content:
          multipart/form-data:
            schema: {properties: {title: {default: Sea}, unused-photo: {format: binary}}}
            encoding: {title: {contentType: text/html}}
components:
  parameters:
    Theme: {name: theme, in: cookie, required: true, schema: {enum: [dark]}}
  securitySchemes:
    id: {type: apiKey, in: header, name: X-Id}
    key: {type: apiKey, in: query, name: key}
    login: {type: oauth2, flows: {}}
    unused-digest: {type: http, scheme: digest}
  schemas:
    Order:
      required: [code]
      properties:
        code: {type: string, maxLength: 3}
        items: {type: array, minItems: 2, items: {type: number, multipleOf: 5}}
        payment: {oneOf: [{const: card}]}
        unused-parent: {type: string, pattern: '^x{20}$'}
