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
 * is incomplete. The option that says so has a value that selects nothing. `plain` returns the text, value and rank
 * of further options, which aren't encoded.
 */
const encodedList = (name: string, label: string, ranked: string, plain?: string): VariableModel => ({
  ...list(
    name,
    label,
    `SELECT __text, __value FROM (SELECT v.* FROM (${ranked}) AS o (option, rank, has_more), LATERAL (
       SELECT coalesce(nullif(option, ''), 'None'), '0x' || encode(convert_to(option, 'UTF8'), 'hex'), rank WHERE option IS NOT NULL
       UNION ALL SELECT '(Some are not listed. Type the name.)', '0x00', 9 WHERE has_more) AS v (__text, __value, position)
       ${plain ? `UNION ALL ${plain}` : ''}) AS options
     GROUP BY 1, 2 ORDER BY min(position), 1`.replace(/\s+/g, ' '),
    false,
  ),
  sort: VariableSort.Disabled,
});

const option = (name: string): string => `pipeline.panel_event_option(${variable(name)})`;

/** A typed value or a link can name an invalid key, which selects nothing. */
const key = (name: string, pattern: string): string => `coalesce(substring(${option(name)} FROM '^(${pattern})$'), '')`;

const builtInKeys = ['user_id', 'team', 'project_id', 'tool', 'version', 'task_id', 'session_id', 'event_type'];
const workTypes = ['annotation', 'task_status', 'tool_efficiency', 'performance', 'error', 'backend_computation'];

/** The Event list has a type as `type:annotation`. Its names are encoded, so none of them looks like that. */
const type = `coalesce(substring(${variable('name')} FROM '^type:(${workTypes.join('|')})$'), '')`;
const name = `CASE ${type} WHEN '' THEN ${option('name')} ELSE '' END`;
const field = key('field', 'data[.].+');
const group = key('group', ['data[.].+', ...builtInKeys].join('|'));

const listed = (args: string): string => `pipeline.panel_event_fields($__timeFrom(), $__timeTo(), ${args})`;

const namesOf = (namedType: string, rank: number): string =>
  `SELECT name, ${rank}, has_more_names FROM ${listed(`p_type => '${namedType}', p_fields => 0`)}`;

const types = `SELECT type || ' (type)', 'type:' || type, 1
  FROM unnest(ARRAY['${workTypes.join("', '")}']) AS type, ${listed('p_type => type, p_fields => 0')}`;

const fields = listed(`p_name => ${name}, p_type => ${type}`);

const filters = `jsonb_strip_nulls(jsonb_build_object('project_id', nullif(${project}, ''), 'user_id', nullif(${person}, '')))`;

/** Grafana merges series with the same label, so a value that looks like a built-in label is quoted. */
const series = (length: string, value: string, topBy = "'count'"): string => `(
  SELECT s.*, CASE WHEN keys = '{}' THEN 'All events'
    WHEN keys[1] IN ('', '(none)', '(other)') OR keys[1] LIKE '"%' THEN to_json(keys[1])::text
    ELSE coalesce(p.name, u.name, part) END AS label
  FROM pipeline.panel_event_series($__timeFrom(), $__timeTo(), ${length}, ${zone}, ${name}, ${value}, ARRAY[${group}], ${filters},
    p_type => ${type}, p_top_by => ${topBy}) AS s
  LEFT JOIN (SELECT * FROM ${projectNames} WHERE ${group} = 'project_id') AS p ON p.project_id = keys[1]
  LEFT JOIN (SELECT * FROM ${peopleNames} WHERE ${group} = 'user_id') AS u ON u.user_id = keys[1]) AS e`;

const statistics = ['p95', 'p99', 'p50', 'mean', 'min', 'max', 'sum'];
const statistic = `CASE ${variable('statistic')} ${statistics.map(s => `WHEN '${s}' THEN ${s}`).join(' ')} END`;

/** Without a field, only the count can choose the groups. */
const topBy = `CASE WHEN ${field} <> '' AND ${variable('statistic')} IN ('${statistics.join("', '")}') THEN ${variable('statistic')} ELSE 'count' END`;

const noEvents = 'No matching events in this time range';

export const events = board({
  uid: 'pipeline-events',
  title: 'Efficiency: Events',
  description: 'Counts the events of any name or type, and measures one of their fields by time and group.',
  folder: 'Efficiency',
  sources: ['postgres'],
  variables: [
    encodedList('name', 'Event', `${namesOf('custom', 0)} UNION ALL ${namesOf('user_interaction', 2)}`, types),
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
        'The work events of the selected type, or the custom events and interactions with the selected name. In the group (none), the field to group by is missing or its text is hidden. The group (other) combines all groups beyond the 100 largest.',
      unit: 'none',
      empty: noEvents,
      height: 10,
      byPart: true,
      query: sql(`SELECT ${time}, label AS part, count FROM ${series(bucket, "''")} ORDER BY 1`),
    }),
    lines({
      title: 'How did the field change over time?',
      description:
        'The selected statistic for each bucket and group, over the events in which the field is a number. p50 is the median, and p95 and p99 are the 95th and 99th percentiles. The group (other) combines all but the 100 groups in which the statistic is highest over the time range.',
      unit: 'none',
      empty: 'No numeric values in this time range',
      height: 10,
      byPart: true,
      markers: true,
      signed: true,
      query: sql(
        `SELECT ${time}, label AS part, ${statistic} AS value FROM ${series(bucket, field, topBy)} WHERE sum IS NOT NULL ORDER BY 1`,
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
