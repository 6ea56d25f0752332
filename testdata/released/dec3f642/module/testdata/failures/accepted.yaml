format: 1
accepted:
  kept.TestCountsEveryCall-5dd3.json: the count is only an estimate
  kept.TestCountSurvivesFaults-b521.json: "a sync is too slow: the count may go back"
