# k6/foundations/09.data.js of grafana/quickpizza at 75485936.
# Left out: the custom metrics, and the threshold on the number of ingredients.
name: data
target: ${env.BASE_URL:-http://127.0.0.1:3333}
thresholds: ['errors{setup} < 1', error_rate < 1%, p95 < 500ms, p99 < 1s]
x-pizza: &pizza
  pause: 1s
  checks: {status: 200}
  http:
    url: /api/pizza
    headers: {Authorization: "Token ${token}"}
    json: {maxCaloriesPerSlice: 500, mustBeVegetarian: false, excludedIngredients: [pepperoni], excludedTools: [knife], maxNumberOfToppings: 6, minNumberOfToppings: 2}
x-tokens: &tokens {file: tokens.csv, order: random, per: iteration}
workflows:
  - {name: setup, users: 1, iterations: 1, checks: {status: 200}}
  - {<<: *pizza, name: smoke, after: [setup], users: 1, duration: 10s, data: *tokens}
  - {<<: *pizza, name: stress, after: [smoke], users: [0..5:5s, 5:10s, 5..0:5s], data: *tokens}
