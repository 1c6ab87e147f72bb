# Scheduled analyses (docs/analyze/schedules.md). Each time a schedule is due, it submits one analysis job per project or
# user. Times are UTC unless you set time_zone. Changes to this file need no restart.

# Forecasts each project's completed annotations for the next two weeks, based on the last 12 weeks.
- name: throughput-forecast
  algorithm: arima
  parameters: { order: [1, 0, 1], seasonal_order: [0, 1, 1, 7], steps: 14 }
  cron: "10 4 * * *"
  input: { metric: annotations_completed, bucket: day, window: 84d, each: project, least_days: 28 }
  points: { ahead: [forecast, low, high] }

# Finds days on which an annotator's speed was unusual for them. Days without work get no score.
- name: unusual-days
  algorithm: anomaly_detection
  parameters: { method: mad, missing: skip }
  cron: "20 4 * * *"
  input: { metric: annotations_per_hour, bucket: day, window: 90d, each: user, least_days: 10 }
  points: { rows: [scores] }

# Groups a project's annotators by how they work: speed, time per object, success, rework, undo and idle time.
- name: work-styles
  algorithm: kmeans
  parameters: { k: 3, missing: skip, standardize: true }
  cron: "30 4 * * 1"
  input: { metric: user_features, window: 30d, each: project, least_users: 6 }
  points: { rows: [labels] }
