// Producers choose the names, fields and values, so none of them may appear in a title, a description or a link.
import { type VariableModel, VariableSort } from '@grafana/grafana-foundation-sdk/dashboard';
import { board, buckets, choices, list, people, projects } from '../dashboards.js';
import { bars, lines, rows } from '../panels.js';
import { bucket, hole, peopleNames, person, project, projectNames, sql, table, time, whole, zone } from '../queries.js';

/** Grafana expands macros and variables even inside a quoted string, so the values of this list are hex-encoded. */
const encodedList = (name: string, label: string, ranked: string): VariableModel => ({
  ...list(
    name,
    label,
    `SELECT coalesce(nullif(option, ''), 'None') AS __text, '0x' || encode(convert_to(option, 'UTF8'), 'hex') AS __value
     FROM (${ranked}) AS o (option, rank) GROUP BY option ORDER BY min(rank), option`.replace(/\s+/g, ' '),
    false,
  ),
  sort: VariableSort.Disabled,
});

/** A URL can bring a value that isn't encoded. It selects nothing. */
const decoded = (name: string): string =>
  `convert_from(decode(coalesce(substring(${hole(`${name}:sqlstring`)} FROM '^0x([0-9a-f]*)'), ''), 'hex'), 'UTF8')`;

const [name, field, group] = ['name', 'field', 'group'].map(decoded);

const namesOf = (type: string, rank: number): string =>
  `SELECT name, ${rank} FROM pipeline.panel_event_fields($__timeFrom(), $__timeTo(), '{"event_type": "${type}"}')`;

const fields = `pipeline.panel_event_fields($__timeFrom(), $__timeTo(), p_name => ${name}) WHERE field IS NOT NULL`;

const filters = `jsonb_strip_nulls(jsonb_build_object('project_id', nullif(${project}, ''), 'user_id', nullif(${person}, '')))`;

/** Grafana merges series with the same label, so a value that looks like a built-in label is quoted. */
const series = (length: string, value: string): string => `(
  SELECT s.*, CASE WHEN keys = '{}' THEN 'All events'
    WHEN keys[1] IN ('', '(none)', '(other)') OR keys[1] LIKE '"%' THEN to_json(keys[1])::text
    ELSE coalesce(p.name, u.name, part) END AS label
  FROM pipeline.panel_event_series($__timeFrom(), $__timeTo(), ${length}, ${zone}, ${name}, ${value}, ARRAY[${group}], ${filters}) AS s
  LEFT JOIN (SELECT * FROM ${projectNames} WHERE ${group} = 'project_id') AS p ON p.project_id = keys[1]
  LEFT JOIN (SELECT * FROM ${peopleNames} WHERE ${group} = 'user_id') AS u ON u.user_id = keys[1]) AS e`;

const statistics = ['p95', 'p50', 'mean', 'min', 'max', 'sum'];
const statistic = `CASE ${hole('statistic:sqlstring')} ${statistics.map(s => `WHEN '${s}' THEN ${s}`).join(' ')} END`;

const noEvents = 'No matching events in this time range';

export const events = board({
  uid: 'pipeline-events',
  title: 'Efficiency: Custom events',
  description: 'Counts any custom event or interaction, and measures one of its fields by time and group.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [
    encodedList('name', 'Event', `${namesOf('custom', 0)} UNION ALL ${namesOf('user_interaction', 1)}`),
    encodedList('field', 'Field', `SELECT field, 0 FROM ${fields} AND kind = 'number'`),
    choices('statistic', 'Statistic', statistics),
    encodedList(
      'group',
      'Group by',
      `SELECT field, 1 FROM ${fields} UNION ALL VALUES ('', 0), ('user_id', 2), ('project_id', 2), ('tool', 2), ('event_type', 2)`,
    ),
    projects(true),
    people(true),
    buckets('day', 'week', 'month', 'hour'),
  ],
  from: 'now-30d',
  panels: [
    bars({
      title: 'How often did the event occur?',
      description:
        'The custom events with the selected name, and the interactions with that action. The group (none) lacks the field to group by, and (other) combines all groups beyond the 100 largest.',
      unit: 'none',
      empty: noEvents,
      height: 10,
      byPart: true,
      query: sql(`SELECT ${time}, label AS part, count FROM ${series(bucket, "''")} ORDER BY 1`),
    }),
    lines({
      title: 'How did the field change over time?',
      description:
        'The selected statistic for each bucket and group, over the events in which the field is a number. p50 is the median, and p95 is the 95th percentile.',
      unit: 'none',
      empty: 'No numeric values in this time range',
      height: 10,
      byPart: true,
      markers: true,
      signed: true,
      query: sql(
        `SELECT ${time}, label AS part, ${statistic} AS value FROM ${series(bucket, field)} WHERE sum IS NOT NULL ORDER BY 1`,
      ),
    }),
    rows({
      title: 'How do the groups compare?',
      description:
        'Covers the whole days of the time range. Events in which the field is missing or not a number are counted, but left out of the statistics.',
      unit: 'none',
      empty: noEvents,
      widths: { Group: 260 },
      query: table(`
        SELECT label AS "Group", count AS "Events", missing AS "Missing", non_numeric AS "Not a number",
          min AS "Min", mean AS "Mean", p50, p95, max AS "Max", sum AS "Sum"
        FROM ${series(whole, field)} ORDER BY is_other, count DESC, 1`),
    }),
  ],
});
