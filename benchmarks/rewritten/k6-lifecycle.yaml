# k6/foundations/03.lifecycle.js of grafana/quickpizza at 75485936.
# A failed setup fails the run, but does not prevent the load.
name: lifecycle
target: ${env.BASE_URL:-http://127.0.0.1:3333}
thresholds: ['errors{setup} < 1']
x-pizza: &pizza
  pause: 1s
  checks: {status: 200}
  http:
    url: /api/pizza
    headers: {Authorization: "token abcdef0123456789"}
    json: {maxCaloriesPerSlice: 500, mustBeVegetarian: false, excludedIngredients: [pepperoni], excludedTools: [knife], maxNumberOfToppings: 6, minNumberOfToppings: 2}
workflows:
  - {name: setup, users: 1, iterations: 1, checks: {status: 200}}
  - {<<: *pizza, name: pizza, after: [setup], users: [0..5:5s, 5:10s, 5..0:5s]}
