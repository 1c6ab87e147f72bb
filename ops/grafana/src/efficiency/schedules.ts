import { board, list, projects } from '../dashboards.js';
import { lines, rows, scheduled } from '../panels.js';
import { names, person, project, projectNames, sql, table, tenant, variable, zone } from '../queries.js';

/** Schedules analyze each id of a merged person separately, so this list has them all. */
const users = names(
  'user_id',
  `(SELECT DISTINCT user_id, person_name AS name FROM pipeline.panel_people WHERE tenant = ${tenant}) AS p`,
);

/** A view's rows for the selected schedule, project, person and group. The column subject names the last three. */
const selected = (view: string): string => `(
  SELECT v.*, concat_ws(', ', coalesce(p.name, v.project_id), coalesce(u.name, v.user_id), v.group_label) AS subject FROM pipeline.${view} v
  LEFT JOIN (SELECT * FROM ${projectNames}) p USING (project_id) LEFT JOIN (SELECT * FROM ${users}) u USING (user_id)
  WHERE tenant = ${tenant} AND schedule = ${variable('schedule')}
    AND (${project} IN ('', v.project_id)) IS NOT FALSE AND (${person} IN ('', v.user_id)) IS NOT FALSE
    AND (${variable('event_group')} IN ('', v.group_label)) IS NOT FALSE) AS s`;

/** Turns rows of time, subject, name and value into series, for the first ten subjects. */
const series = (points: string): string => `
  SELECT time, name || CASE max(n) OVER () WHEN 1 THEN '' ELSE ': ' || subject END AS part, value
  FROM (SELECT *, dense_rank() OVER (ORDER BY subject) AS n FROM (${points}) AS p (time, subject, name, value)
        WHERE value IS NOT NULL AND time BETWEEN $__timeFrom() AND $__timeTo()) AS ranked
  WHERE n <= 10 ORDER BY 1`;

const local = (time: string): string =>
  `to_char(${time} AT TIME ZONE (SELECT pipeline.panel_zone(${zone})), 'YYYY-MM-DD HH24:MI')`;

const runs = `${selected('scheduled_results')} WHERE due_at BETWEEN $__timeFrom() AND $__timeTo()`;

export const schedules = board({
  ...scheduled,
  title: 'Efficiency: Scheduled analyses',
  description: 'The results of any schedule, with a built-in algorithm or your own.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [
    list(
      'schedule',
      'Schedule',
      `SELECT DISTINCT schedule AS __text, schedule AS __value FROM pipeline.scheduled_results WHERE tenant = ${tenant}`,
      false,
    ),
    projects(true),
    list('person', 'Person', `SELECT name AS __text, user_id AS __value FROM ${users}`, true),
    list(
      'event_group',
      'Group',
      `SELECT DISTINCT group_label AS __text, group_label AS __value FROM pipeline.scheduled_results
        WHERE tenant = ${tenant} AND schedule = ${variable('schedule')} AND group_label IS NOT NULL`,
      true,
    ),
  ],
  panels: [
    lines({
      title: 'What did the latest run find?',
      description:
        'The analyzed metric, the arrays that the schedule lists in points, and the anomalies as red dots. It shows the latest complete run, for up to ten projects, people or groups.',
      unit: 'none',
      empty: 'No complete run has a series in this time range',
      width: 24,
      height: 10,
      byPart: true,
      signed: true,
      dots: '/^Anomaly(:.*)?$/',
      query: sql(
        series(`SELECT starts, subject, name, value FROM ${selected('panel_schedule_points')}
          UNION ALL SELECT starts, subject, 'Anomaly', value FROM ${selected('panel_anomalies')}`),
      ),
    }),
    rows({
      title: 'Which values were anomalies?',
      description: 'The newest 200 anomalies of the latest complete run. Only recent ones raise an alert.',
      unit: 'none',
      empty: 'No anomalies',
      width: 12,
      height: 8,
      query: table(`
        SELECT coalesce(local_date, ${local('starts')}) AS "When", subject AS "For", value AS "Value", score AS "Score"
        FROM ${selected('panel_anomalies')} ORDER BY starts DESC, 2 LIMIT 200`),
    }),
    rows({
      title: 'Which points did the latest run return?',
      description:
        'The newest 1,000 values of the arrays that the schedule lists in points. A schedule that compares people has one value for each person.',
      unit: 'none',
      empty: 'The schedule has no points',
      width: 12,
      height: 8,
      query: table(`
        SELECT ${local('starts')} AS "When", subject AS "For", name AS "Field", value AS "Value"
        FROM ${selected('panel_schedule_points')} WHERE part <> 'input' ORDER BY starts DESC, 2, 3 LIMIT 1000`),
    }),
    lines({
      title: 'How did the result change between runs?',
      description:
        'The single numbers in the newest 2,000 complete results, such as a mean, for up to ten projects, people or groups.',
      unit: 'none',
      empty: 'No complete run returned a single number',
      markers: true,
      byPart: true,
      signed: true,
      query: sql(
        series(`SELECT due_at, subject, key, pipeline.panel_number(value)
          FROM (SELECT * FROM ${runs} AND is_complete ORDER BY due_at DESC LIMIT 2000) AS r, jsonb_each(pipeline.panel_jsonb(result))`),
      ),
    }),
    rows({
      title: 'Did the runs succeed?',
      description:
        'The newest 200 jobs of the schedule. An incomplete run started before its events were stored, so the other panels and the alerts ignore it.',
      unit: 'none',
      empty: 'No runs in this time range',
      width: 12,
      height: 8,
      labels: { completed: { color: 'green' }, incomplete: { color: 'orange' }, abandoned: { color: 'red' } },
      query: table(`
        SELECT ${local('due_at')} AS "Due", subject AS "For",
          CASE WHEN state = 'completed' AND NOT is_complete THEN 'incomplete' ELSE state END AS "Status", error_message AS "Error"
        FROM ${runs} ORDER BY due_at DESC, 2 LIMIT 200`),
    }),
  ],
});
