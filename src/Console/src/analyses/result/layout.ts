// Algorithms don't describe their results, so a result is arranged by the shapes and names of its fields.
import { t } from '../../i18n/messages';
import type { AnalysisInput, Metadata, Numbers } from '../engine';
import { formatValue, isNested, isNumbers } from './values';

export interface Analysis {
  algorithm: string;
  result: Record<string, unknown>;
  metadata: Metadata;
  /** Unknown once Kafka has deleted the request. */
  input?: AnalysisInput;
}

/** What the items of a list stand for. */
export interface Axis {
  label: string;
  keys: (string | number)[];
  kind?: 'time' | 'person';
}

/** Lists with the same axis, which are shown as one table. */
export interface Group {
  axis: Axis;
  fields: [name: string, items: unknown[]][];
}

export interface Layout {
  scalars: [name: string, value: unknown][];
  outliers?: Group;
  groups: Group[];
}

const BY_TASK = ['consensus', 'shares', 'probabilities', 'ties', 'task_agreement'];

const numbered = (label: string, length: number, first = 1): Axis => ({
  label,
  keys: Array.from({ length }, (_, i) => first + i),
});

const timeAxis = (keys: string[]): Axis => ({ label: t('Date'), keys, kind: 'time' });

export function arrange(analysis: Analysis): Layout {
  const outliers = findOutliers(analysis);
  const shown = outliers ? ['indexes', 'anomalies'] : [];
  if (analysis.algorithm === 'anomalies') shown.push('values', 'scores');
  if (analysis.algorithm === 'histogram') shown.push('edges');
  if (analysis.algorithm === 'percentiles') shown.push('q');

  const scalars: Layout['scalars'] = [];
  const groups = new Map<string, Group>();
  for (const [name, value] of Object.entries(analysis.result)) {
    if (shown.includes(name)) continue;
    if (!isNested(value) || name === 'columns') scalars.push([name, value]);
    else if (Object.keys(value).length > 0) {
      const axis = Array.isArray(value) ? listAxis(name, value.length, analysis) : objectAxis(name, value);
      const key = JSON.stringify(axis);
      groups.set(key, { axis, fields: [...(groups.get(key)?.fields ?? []), [name, Object.values(value)]] });
    }
  }
  const datedFirst = (a: Group, b: Group): number => Number(!a.axis.kind) - Number(!b.axis.kind);
  return { scalars, outliers, groups: [...groups.values()].sort(datedFirst) };
}

function inputAxis({ metadata, input }: Analysis): Axis | undefined {
  const times = metadata.dates ?? metadata.rows;
  if (times) return timeAxis(times);
  if (metadata.users) return { label: t('Person'), keys: metadata.users, kind: 'person' };
  return input?.texts && { label: t('Texts'), keys: input.texts };
}

function inputValues({ metadata, input }: Analysis): Numbers | undefined {
  return metadata.values ?? input?.values;
}

/** The rows of the input at these indexes. */
function rowsAt(indexes: number[], analysis: Analysis): Axis {
  const axis = inputAxis(analysis);
  return { label: t('result::Row'), ...axis, keys: indexes.map(i => axis?.keys[i] ?? i + 1) };
}

function findOutliers(analysis: Analysis): Group | undefined {
  const { algorithm, result, metadata } = analysis;
  const indexes = algorithm === 'anomalies' ? result.indexes : result.anomalies;
  const rowCount = inputAxis(analysis)?.keys.length ?? Infinity;
  if (!Array.isArray(indexes) || !indexes.every(i => Number.isInteger(i) && i >= 0 && i < rowCount)) return undefined;
  const pick = (list: unknown): unknown => isNumbers(list) && indexes.map(i => list[i]);
  const fields =
    algorithm === 'anomalies'
      ? { values: result.values, scores: result.scores }
      : { values: pick(inputValues(analysis)) };
  return {
    // For `durations`, the response has times only for the outliers.
    axis: metadata.index_rows && !metadata.rows ? timeAxis(metadata.index_rows) : rowsAt(indexes, analysis),
    fields: Object.entries(fields).filter(([, items]) => Array.isArray(items)) as Group['fields'],
  };
}

function objectAxis(name: string, value: object): Axis {
  const keys = Object.keys(value);
  if (name === 'workers') return { label: t('Person'), keys, kind: 'person' };
  return { label: BY_TASK.includes(name) ? t('Task') : t('result::Name'), keys };
}

function listAxis(name: string, length: number, analysis: Analysis): Axis {
  const { algorithm, result, metadata } = analysis;
  const { forecast, columns, edges, q } = result;
  if (Array.isArray(forecast) && ['forecast', 'low', 'high'].includes(name)) {
    const times = metadata.forecast_dates ?? metadata.forecast_rows;
    return times?.length === length ? timeAxis(times) : numbered(t('Steps ahead'), length);
  }
  if (Array.isArray(columns) && columns.length === length && ['matrix', 'importances', 'mean'].includes(name))
    return { label: t('result::Column'), keys: columns.map(String) };
  if (name === 'sizes' || name === 'centers') return numbered(t('Cluster'), length, 0);
  if (algorithm === 'pca' && name !== 'scores') return numbered(t('Component'), length);
  if (algorithm === 'autocorrelation') return numbered(t('Lag'), length);
  if (algorithm === 'percentiles' && Array.isArray(q)) return { label: t('Percentile'), keys: q };
  if (algorithm === 'histogram' && isNumbers(edges))
    return {
      label: t('result::Range'),
      keys: edges.slice(1).map((to, i) => `${formatValue(edges[i])} – ${formatValue(to)}`),
    };

  const values = inputValues(analysis);
  if (algorithm === 'rolling' && values) {
    // Each result belongs to the last row of its window. If n is smaller, missing values were omitted.
    const used = [...values.keys()].filter(i => values[i] !== null || result.n === values.length);
    return rowsAt(used.slice(-length), analysis);
  }
  const axis = ['coefficients', 'classes', 'warnings'].includes(name) ? undefined : inputAxis(analysis);
  return axis?.keys.length === length ? axis : numbered(t('result::Row'), length);
}
