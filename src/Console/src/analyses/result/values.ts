import { t } from '../../i18n/messages';
import { formatSignificant } from '../../ui/chartScale';
import { formatCode, formatDate, formatDateTime, NONE } from '../../ui/format';
import type { Numbers } from '../engine';

/** Common fields of results. The others keep the names that their algorithm gives them. */
const FIELDS = new Map([
  ['n', t('Values used')],
  ['value', t('result::Value')],
  ['values', t('result::Value')],
  ['scores', t('result::Score')],
  ['low', t('Lower limit')],
  ['high', t('Upper limit')],
  ['forecast', t('Forecast')],
  ['count', t('result::Count')],
  ['counts', t('result::Count')],
  ['mean', t('Mean')],
  ['median', t('Median')],
  ['min', t('Minimum')],
  ['max', t('Maximum')],
  ['std', t('Standard deviation')],
  ['agreement', t('Agreement')],
  ['consensus', t('Consensus')],
  ['accuracy', t('Accuracy')],
  ['tasks', t('count::Tasks')],
  ['tasks_compared', t('Tasks compared')],
  ['workers', t('People')],
  ['probabilities', t('Probabilities')],
  ['shares', t('Shares')],
  ['model', t('Model')],
  ['rounds', t('Rounds')],
  ['converged', t('Converged')],
]);

export function fieldName(field: string): string {
  return FIELDS.get(field) ?? formatCode(field);
}

export function isNumbers(value: unknown): value is Numbers {
  return Array.isArray(value) && value.every(item => item === null || typeof item === 'number');
}

/** Whether the value is a list or an object. */
export function isNested(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Any JSON value. A number keeps at least four significant digits. */
export function formatValue(value: unknown): string {
  if (typeof value === 'boolean') return value ? t('Yes') : t('No');
  if (Array.isArray(value) && !value.some(isNested)) return value.map(formatValue).join(', ');
  if (typeof value !== 'number') return isNested(value) ? JSON.stringify(value) : `${value ?? NONE}`;
  return formatSignificant(value);
}

/** The start of a bucket, which is a date unless the bucket is an hour. */
export function formatBucket(start: string): string {
  return start.includes('T') ? formatDateTime(start) : formatDate(start);
}
