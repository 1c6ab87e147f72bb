import type { VNode } from 'preact';
import type { CellValue } from '../../ui/files';
import { formatList, formatTime, localDate } from '../../ui/format';
import { type Column, Table } from '../../ui/Table';
import type { Axis, Group } from './layout';
import { fieldName, formatBucket, formatValue, isNested, isNumbers } from './values';

/** An item with more parts stays in one cell. */
const PARTS_MAX = 12;

interface ResultTableProps {
  title?: string;
  group: Group;
  people: Map<string, string>;
  /** The names of the input's columns, if the result has them. */
  inputColumns?: unknown;
}

export function ResultTable({ title, group: { axis, fields }, people, inputColumns }: ResultTableProps): VNode {
  const columns = fields.flatMap(([name, items]) => columnsOf(name, items, inputColumns));
  const rowName: Column<number> = {
    label: axis.label,
    value: row => (axis.kind === 'time' ? toLocal(`${axis.keys[row]}`) : axis.keys[row]),
    cell: row => formatKey(axis, row, people),
    wraps: axis.kind !== 'time',
  };
  return (
    <Table
      title={title ?? formatList(fields.map(([name]) => fieldName(name)))}
      columns={[rowName, ...columns.map((column, i) => (i === 0 ? { ...column, isAnswer: true } : column))]}
      rows={[...axis.keys.keys()].filter(row => fields.length === 0 || fields.some(([, items]) => items[row] !== null))}
      pageSize={15}
      empty={null}
    />
  );
}

export function formatKey({ keys, kind }: Axis, row: number, people: Map<string, string>): string {
  const key = `${keys[row]}`;
  return kind === 'time' ? formatBucket(key) : (kind === 'person' && people.get(key)) || key;
}

/** A downloaded table has local dates and times, as the page does. */
function toLocal(start: string): string {
  return start.includes('T') ? `${localDate(start)} ${formatTime(start, true)}` : start;
}

/** Objects and the rows of a matrix get a column for each part. */
function columnsOf(name: string, items: unknown[], inputColumns: unknown): Column<number>[] {
  const isMatrix = items.every(isNumbers);
  const hasParts = isMatrix || items.every(item => isNested(item) && !Array.isArray(item));
  const parts = hasParts ? [...new Set(items.flatMap(item => Object.keys(item as object)))] : [];
  if (parts.length === 0 || parts.length > PARTS_MAX) return [column(fieldName(name), items)];
  // The scores of principal components are by component, not by column.
  const names = name !== 'scores' && Array.isArray(inputColumns) ? inputColumns : [];
  return parts.map((part, i) =>
    column(
      isMatrix ? `${names[i] ?? `${fieldName(name)} ${i + 1}`}` : fieldName(part),
      items.map(item => (item as Record<string, unknown>)[part] ?? null),
    ),
  );
}

function column(label: string, items: unknown[]): Column<number> {
  return {
    label,
    isNumber: isNumbers(items),
    wraps: !isNumbers(items),
    value: row => (isNested(items[row]) ? JSON.stringify(items[row]) : (items[row] as CellValue)),
    cell: row => formatValue(items[row]),
  };
}
