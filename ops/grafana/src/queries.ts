import type { Builder, Dataquery } from '@grafana/grafana-foundation-sdk/cog';
import type { DataSourceRef } from '@grafana/grafana-foundation-sdk/dashboard';

/** What Grafana puts a value for. */
export const hole = (expression: string) => `\${${expression}}`;

/** Each panel takes its data source from a variable of the dashboard. */
export const sources = {
  postgres: { type: 'grafana-postgresql-datasource', uid: hole('postgres') },
  influx: { type: 'influxdb', uid: hole('influx') },
  prometheus: { type: 'prometheus', uid: hole('prometheus') },
} satisfies Record<string, DataSourceRef>;

export type Source = keyof typeof sources;

export interface Query {
  source: Source;
  target: Record<string, unknown>;
}

/** Rows with a column time become series, and the column part names them; all others are a table. */
export const sql = (rawSql: string, format: 'time_series' | 'table' = 'time_series'): Query => ({
  source: 'postgres',
  target: { editorMode: 'code', format, rawQuery: true, rawSql: rawSql.replace(/\s+/g, ' ').trim() },
});

export const table = (rawSql: string): Query => sql(rawSql, 'table');

export const promql = (expr: string, legendFormat = '', instant = false): Query => ({
  source: 'prometheus',
  target: { editorMode: 'code', expr, legendFormat, instant, range: !instant },
});

export const influxql = (query: string, alias: string): Query => ({
  source: 'influx',
  target: { query, rawQuery: true, resultFormat: 'time_series', alias },
});

/** The SDK has builders for most data sources and none for PostgreSQL. */
export const built = ({ source, target }: Query, refId: string): Builder<Dataquery> => ({
  build: () => ({ refId, datasource: sources[source], ...target }) as unknown as Dataquery,
});

export interface Asked {
  /** The dashboard's by default. */
  from?: string;
  to?: string;
  bucket?: string;
  project?: string;
  person?: string;
  split?: '' | 'person' | 'project' | 'tool';
  tool?: string;
}

/** The only safe way to pass a variable to SQL. Any other format lets a value's `$word(…)` expand as a macro. */
export const variable = (name: string) => `pipeline.panel_variable('${hole(`${name}:percentencode`)}', true)`;
export const project = variable('project');
export const person = variable('person');
export const tool = variable('tool');
export const bucket = variable('bucket');
/** Whose figures the data source shows: its role says so. A subquery is asked once, not for each row. */
export const tenant = '(SELECT pipeline.panel_tenant())';
/** A name of the IANA time zone database, of the dashboard's settings or the browser's. */
export const zone = variable('__timezone');

/**
 * A function of schema pipeline for the dashboard's time, its buckets and its time zone: the definition of every
 * figure stands there. Whole days, weeks and months are the function's business.
 */
export function panel(
  name: 'work' | 'time' | 'pace' | 'tasks' | 'throughput' | 'quality' | 'coverage',
  asked: Asked = {},
) {
  const given = {
    from: '$__timeFrom()',
    to: '$__timeTo()',
    bucket,
    project: "''",
    person: "''",
    split: '',
    tool: "''",
    ...asked,
  };
  const window = `${given.from}, ${given.to}, ${given.bucket}, ${zone}, ${given.project}`;
  const rest = {
    work: `, ${given.person}, '${given.split}', ${given.tool}`,
    time: `, ${given.person}, '${given.split}'`,
    pace: `, ${given.person}, '${given.split}'`,
    tasks: `, ${given.person}, '${given.split}'`,
    throughput: `, '${given.split}'`,
    quality: '',
    coverage: '',
  }[name];
  return `pipeline.panel_${name}(${window}${rest})`;
}

/** Several of one name have their ids behind it: Grafana offers, and draws, one of those that are called alike. */
export const names = (id: string, from: string) =>
  `(SELECT ${id}, CASE count(*) OVER (PARTITION BY name) WHEN 1 THEN name ELSE name || ' (' || ${id} || ')' END AS name FROM ${from}) AS n`;

export const projectNames = names('project_id', `pipeline.panel_projects WHERE tenant = ${tenant}`);
export const peopleNames = names(
  'user_id',
  `(SELECT DISTINCT person_id AS user_id, person_name AS name FROM pipeline.panel_people WHERE tenant = ${tenant}) AS p`,
);

/** The time at which a chart draws a row's bucket. */
export const middle = (length: string): string =>
  `pipeline.panel_middle(starts, $__timeFrom(), $__timeTo(), ${length}) AS time`;
export const time = middle(bucket);

/** One bucket: the whole days that the dashboard's time touches. */
export const whole = "'window'";
