import { board, projects } from '../dashboards.js';
import { ahead, lines, rows } from '../panels.js';
import { middle, panel, project, sql, table, tenant, zone } from '../queries.js';

/** No more days can be asked for at once. */
const days = "greatest($__timeFrom()::timestamptz, $__timeTo()::timestamptz - interval '999 days')";

/** A schedule's day starts at midnight in its own time zone. 13 hours later, UTC has that date for UTC-10 to UTC+13. */
const date = "to_char((d.day + interval '13 hours') AT TIME ZONE 'UTC', 'YYYY-MM-DD')";

export const forecast = board({
  ...ahead,
  title: 'Efficiency: Forecast and unusual days',
  description:
    'Forecasts and anomalies from the scheduled analysis jobs. They run nightly for projects and people with enough history.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [projects()],
  panels: [
    lines({
      title: 'How much will be done in the next two weeks?',
      description:
        'Objects completed per day, for up to 1,000 days, and the latest forecast with its 95% prediction interval. Today is omitted until it is over. “All” sums the projects that have a forecast.',
      unit: 'locale',
      empty: 'No forecast yet: a project needs 28 days with work',
      width: 24,
      height: 10,
      query: [
        sql(
          `WITH worked AS (SELECT starts, annotations_completed FROM ${panel('work', { project, bucket: "'day'", from: days })})
          SELECT ${middle("'day'")}, coalesce(annotations_completed, 0) AS "Done" FROM unnest(trim_array(pipeline.panel_edges(${days}, $__timeTo(), 'day', ${zone}), 1)) AS starts
          LEFT JOIN worked USING (starts) WHERE starts >= (SELECT min(starts) FROM worked) AND starts + interval '24 hours' <= now() ORDER BY 1`,
        ),
        sql(
          `SELECT starts + interval '12 hours' AS time, sum(greatest(forecast, 0)) AS "Forecast", sum(greatest(low, 0)) AS "Lower bound", sum(high) AS "Upper bound" FROM pipeline.panel_forecasts WHERE tenant = ${tenant} AND ${project} IN ('', project_id) AND schedule = 'throughput-forecast' GROUP BY 1 ORDER BY 1`,
        ),
      ],
    }),
    rows({
      title: 'Which days were unusual?',
      description:
        'Days that a schedule found unusual for a person. The schedule unusual-days measures the distance from their usual pace in robust standard deviations. The cause is often the data or the tool, so ask what was different.',
      unit: 'none',
      decimals: 1,
      empty: 'No unusual days',
      query: table(`
        SELECT ${date} AS "Day", coalesce(n.person_name, d.user_id) AS "Person", d.score AS "Distance", d.schedule AS "Schedule", coalesce(n.person_id, d.user_id) AS user_id
        FROM pipeline.panel_unusual_days d LEFT JOIN pipeline.panel_people n USING (tenant, project_id, user_id)
        WHERE d.tenant = ${tenant} AND d.user_id IS NOT NULL AND coalesce(d.bucket, 'day') = 'day' AND ${project} IN ('', d.project_id) AND d.day + interval '24 hours' > $__timeFrom() AND d.day < $__timeTo() ORDER BY 1 DESC, 3 DESC LIMIT 200`),
      cells: {
        Person: {
          title: 'View this person',
          uid: 'pipeline-annotator',
          keeps: ['project'],
          takes: { person: 'user_id' },
        },
      },
    }),
  ],
});
