swagger: "2.0"
info: {title: Shop, version: "1"}
host: shop.example
basePath: /v1
schemes: [https]
consumes: [application/json]
securityDefinitions: {login: {type: basic}}
security: [login: []]
paths:
  /orders:
    get:
      parameters:
        - {name: id, in: query, required: true, type: array, collectionFormat: pipes, default: [1, 2]}
      responses: {200: {description: text}}
    put:
      parameters: [{name: order, in: body, schema: {$ref: '#/definitions/Order'}}]
    post:
      consumes: [multipart/form-data]
      parameters: [{name: title, in: formData, type: string, minLength: 20}]
definitions:
  Order: {properties: {day: {type: string, example: 2024-01-31}}}
