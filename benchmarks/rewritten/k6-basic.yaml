# k6/foundations/01.basic.js of grafana/quickpizza at 75485936.
name: basic
target: ${env.BASE_URL:-http://127.0.0.1:3333}
x-pizza: &pizza
  pause: 1s
  checks: {status: 200}
  http:
    url: /api/pizza
    headers: {Authorization: "token abcdef0123456789"}
    json: {maxCaloriesPerSlice: 500, mustBeVegetarian: false, excludedIngredients: [pepperoni], excludedTools: [knife], maxNumberOfToppings: 6, minNumberOfToppings: 2}
workflows:
  - {<<: *pizza, name: pizza, users: 5, duration: 5s}
