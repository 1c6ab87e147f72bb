# The schedules file of the pipeline that the specs share.
- name: slow-frames
  tenant: spec-file
  algorithm: threshold
  parameters: { max: 500 }
  cron: "0 0 1 1 *"
  input:
    name: frame
    metric: max
    value: data.ms
    filter: ["data.cached=false", "data.ms>= 10"]
    project_id: 7
    window: 7d
