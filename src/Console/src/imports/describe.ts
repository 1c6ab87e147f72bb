import type { Schema } from '../api/client';
import { formatCount, formatHourCount } from '../ui/format';

/** "60 rows, 15 people, 438.7 hours". Work without hours is described by its objects. */
export function describeWork({
  rows,
  people,
  hours,
  objects,
  labels,
}: Schema<'WorkAmount'> & { people?: number; labels?: number | null }): string {
  if (labels && !rows) return formatCount(labels, 'label');
  const amount = hours || !objects ? formatHourCount(hours) : formatCount(objects, 'object');
  return [
    formatCount(rows, 'row'),
    people && formatCount(people, 'person', 'people'),
    amount,
    labels && formatCount(labels, 'label'),
  ]
    .filter(Boolean)
    .join(', ');
}

export function importName({ file, reason, format }: Schema<'ListedImport'>): string {
  return file ?? (reason ? `Entry: ${reason}` : (format ?? 'Unnamed file'));
}
