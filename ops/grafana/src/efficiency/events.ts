// Producers choose the names, fields and values, so none of them may appear in a title, a description or a link.
import { type VariableModel, VariableSort } from '@grafana/grafana-foundation-sdk/dashboard';
import { board, buckets, choices, list, people, projects } from '../dashboards.js';
import { bars, lines, rows } from '../panels.js';
import {
  bucket,
  peopleNames,
  person,
  project,
  projectNames,
  sql,
  table,
  time,
  variable,
  whole,
  zone,
} from '../queries.js';

/**
 * A list whose values `panel_event_option` decodes. `ranked` returns each option or NULL, its rank, and whether the list
 * is incomplete. The option that says so has a value that selects nothing.
 */
const encodedList = (name: string, label: string, ranked: string): VariableModel => ({
  ...list(
    name,
    label,
    `SELECT __text, __value FROM (${ranked}) AS o (option, rank, has_more), LATERAL (
       SELECT coalesce(nullif(option, ''), 'None'), '0x' || encode(convert_to(option, 'UTF8'), 'hex'), rank WHERE option IS NOT NULL
       UNION ALL SELECT '(Some are not listed. Type the name.)', '0x00', 9 WHERE has_more) AS v (__text, __value, position)
     GROUP BY 1, 2 ORDER BY min(position), 1`.replace(/\s+/g, ' '),
    false,
  ),
  sort: VariableSort.Disabled,
});

const option = (name: string): string => `pipeline.panel_event_option(${variable(name)})`;

/** A typed value or a link can name an invalid key, which selects nothing. */
const key = (name: string, pattern: string): string => `coalesce(substring(${option(name)} FROM '^(${pattern})$'), '')`;

const builtInKeys = ['user_id', 'project_id', 'tool', 'version', 'task_id', 'session_id', 'event_type'];
const name = option('name');
const field = key('field', 'data[.].+');
const group = key('group', ['data[.].+', ...builtInKeys].join('|'));

const namesOf = (type: string, rank: number): string =>
  `SELECT name, ${rank}, has_more_names FROM pipeline.panel_event_fields($__timeFrom(), $__timeTo(), '{"event_type": "${type}"}')`;

const fields = `pipeline.panel_event_fields($__timeFrom(), $__timeTo(), p_name => ${name})`;

const filters = `jsonb_strip_nulls(jsonb_build_object('project_id', nullif(${project}, ''), 'user_id', nullif(${person}, '')))`;

/** Grafana merges series with the same label, so a value that looks like a built-in label is quoted. */
const series = (length: string, value: string): string => `(
  SELECT s.*, CASE WHEN keys = '{}' THEN 'All events'
    WHEN keys[1] IN ('', '(none)', '(other)') OR keys[1] LIKE '"%' THEN to_json(keys[1])::text
    ELSE coalesce(p.name, u.name, part) END AS label
  FROM pipeline.panel_event_series($__timeFrom(), $__timeTo(), ${length}, ${zone}, ${name}, ${value}, ARRAY[${group}], ${filters}) AS s
  LEFT JOIN (SELECT * FROM ${projectNames} WHERE ${group} = 'project_id') AS p ON p.project_id = keys[1]
  LEFT JOIN (SELECT * FROM ${peopleNames} WHERE ${group} = 'user_id') AS u ON u.user_id = keys[1]) AS e`;

const statistics = ['p95', 'p99', 'p50', 'mean', 'min', 'max', 'sum'];
const statistic = `CASE ${variable('statistic')} ${statistics.map(s => `WHEN '${s}' THEN ${s}`).join(' ')} END`;

const noEvents = 'No matching events in this time range';

export const events = board({
  uid: 'pipeline-events',
  title: 'Efficiency: Custom events',
  description: 'Counts any custom event or interaction, and measures one of its fields by time and group.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [
    encodedList('name', 'Event', `${namesOf('custom', 0)} UNION ALL ${namesOf('user_interaction', 1)}`),
    encodedList('field', 'Field', `SELECT CASE kind WHEN 'number' THEN field END, 0, has_more_fields FROM ${fields}`),
    choices('statistic', 'Statistic', statistics),
    encodedList(
      'group',
      'Group by',
      `SELECT field, 1, has_more_fields FROM ${fields} UNION ALL VALUES ('', 0, false), ${builtInKeys.map(k => `('${k}', 2, false)`).join(', ')}`,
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
        'The selected statistic for each bucket and group, over the events in which the field is a number. p50 is the median, and p95 and p99 are the 95th and 99th percentiles.',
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
          min AS "Min", mean AS "Mean", p50, p95, p99, max AS "Max", sum AS "Sum"
        FROM ${series(whole, field)} ORDER BY is_other, count DESC, 1`),
    }),
  ],
});
