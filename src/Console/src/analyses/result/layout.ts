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

/** The axis of a list that another field of the result defines, such as a histogram's `edges` for its `counts`. */
interface DefinedAxis {
  list: string;
  definedBy: string;
  axis: Axis;
}

const BY_TASK = ['consensus', 'shares', 'probabilities', 'ties', 'task_agreement'];
const BY_COMPONENT = ['components', 'explained_variance', 'explained_variance_ratio', 'singular_values'];

const numbered = (label: string, length: number, first = 1): Axis => ({
  label,
  keys: Array.from({ length }, (_, i) => first + i),
});

const timeAxis = (keys: string[]): Axis => ({ label: t('Date'), keys, kind: 'time' });

export function arrange(analysis: Analysis): Layout {
  const { outliers, usedFields } = findOutliers(analysis);
  const defined = findDefinedAxes(analysis);
  const shown = [...usedFields, ...defined.map(({ definedBy }) => definedBy)];

  const scalars: Layout['scalars'] = [];
  const groups = new Map<string, Group>();
  for (const [name, value] of Object.entries(analysis.result)) {
    if (shown.includes(name)) continue;
    if (!isNested(value) || name === 'columns') scalars.push([name, value]);
    else if (Object.keys(value).length > 0) {
      const axis =
        defined.find(({ list }) => list === name)?.axis ??
        (Array.isArray(value) ? listAxis(name, value.length, analysis) : objectAxis(name, value));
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

function hasLength(list: unknown, length: number): list is unknown[] {
  return Array.isArray(list) && list.length === length;
}

function findOutliers(analysis: Analysis): { outliers?: Group; usedFields: string[] } {
  const { result, metadata } = analysis;
  const rowCount = inputAxis(analysis)?.keys.length ?? Infinity;
  const isIndexes = (list: unknown): list is number[] =>
    Array.isArray(list) && list.every(i => Number.isInteger(i) && i >= 0 && i < rowCount);
  const field = isIndexes(result.anomalies) ? 'anomalies' : 'indexes';
  const indexes = result[field];
  if (!isIndexes(indexes)) return { usedFields: [] };

  // Next to `anomalies`, these lists have one item for each input row instead.
  const details =
    field === 'indexes' ? ['values', 'scores'].filter(name => hasLength(result[name], indexes.length)) : [];
  const fields: Group['fields'] = details.map(name => [name, result[name] as unknown[]]);
  const values = inputValues(analysis);
  if (isNumbers(values) && !details.includes('values')) fields.unshift(['values', indexes.map(i => values[i])]);
  // For `durations`, the response has times only for the outliers.
  const axis = metadata.index_rows && !metadata.rows ? timeAxis(metadata.index_rows) : rowsAt(indexes, analysis);
  return { outliers: { axis, fields }, usedFields: [field, ...details] };
}

function findDefinedAxes(analysis: Analysis): DefinedAxis[] {
  const { values, counts, edges, q, lags, window, n } = analysis.result;
  const found: DefinedAxis[] = [];
  if (isNumbers(edges) && hasLength(counts, edges.length - 1)) {
    const keys = edges.slice(1).map((to, i) => `${formatValue(edges[i])} – ${formatValue(to)}`);
    found.push({ list: 'counts', definedBy: 'edges', axis: { label: t('result::Range'), keys } });
  }
  const input = inputValues(analysis);
  if (Array.isArray(q) && hasLength(values, q.length))
    found.push({ list: 'values', definedBy: 'q', axis: { label: t('Percentile'), keys: q } });
  else if (typeof lags === 'number' && hasLength(values, lags))
    found.push({ list: 'values', definedBy: 'lags', axis: numbered(t('Lag'), lags) });
  else if (typeof window === 'number' && input) {
    // Each result belongs to the last row of its window. If n is smaller, missing values were omitted.
    const rows = [...input.keys()].filter(i => input[i] !== null || n === input.length).slice(window - 1);
    if (hasLength(values, rows.length))
      found.push({ list: 'values', definedBy: 'window', axis: rowsAt(rows, analysis) });
  }
  return found;
}

function objectAxis(name: string, value: object): Axis {
  const keys = Object.keys(value);
  if (name === 'workers') return { label: t('Person'), keys, kind: 'person' };
  return { label: BY_TASK.includes(name) ? t('Task') : t('result::Name'), keys };
}

function listAxis(name: string, length: number, analysis: Analysis): Axis {
  const { result, metadata } = analysis;
  const { forecast, columns, components } = result;
  if (Array.isArray(forecast) && ['forecast', 'low', 'high'].includes(name)) {
    const times = metadata.forecast_dates ?? metadata.forecast_rows;
    return times?.length === length ? timeAxis(times) : numbered(t('Steps ahead'), length);
  }
  if (Array.isArray(columns) && columns.length === length && ['matrix', 'importances', 'mean'].includes(name))
    return { label: t('result::Column'), keys: columns.map(String) };
  if (name === 'sizes' || name === 'centers') return numbered(t('Cluster'), length, 0);
  if (BY_COMPONENT.includes(name) && hasLength(components, length)) return numbered(t('Component'), length);
  const axis = ['coefficients', 'classes', 'warnings'].includes(name) ? undefined : inputAxis(analysis);
  return axis?.keys.length === length ? axis : numbered(t('result::Row'), length);
}
