import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork } from '../api/useLiveQuery';
import { Confirm } from '../ui/Confirm';
import { formatCode, formatHourCount } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { DAY, HOURS, PERSON, rowButton } from './columns';
import { EntryDialog } from './EntryDialog';
import { reword } from './wording';

type Item = Schema<'UncountedItem'>;

const placeOf = ({ where, file }: Item): string => (file ? `${where} of ${file}` : where);
const causeOf = ({ detail, reason }: Item): string => (detail ? reword(detail) : formatCode(reason));

const COLUMNS: Column<Item>[] = [
  PERSON,
  DAY,
  HOURS,
  { label: 'Where', wraps: true, value: placeOf },
  { label: 'Why', wraps: true, value: causeOf },
];

/** Rejected rows and hours that don't count, until someone resolves or dismisses them. */
export function UncountedWork({ items, isTruncated }: { items: Item[]; isTruncated?: boolean }): VNode {
  const [dialog, setDialog] = useState<VNode>();
  const close = (): void => setDialog(undefined);

  function resolve(item: Item): void {
    setDialog(
      <EntryDialog title={`Resolve ${placeOf(item)}`} initial={{ ...item, resolves: item.id }} onClose={close}>
        <p class="muted">{causeOf(item)}</p>
      </EntryDialog>,
    );
  }

  function dismiss(item: Item): void {
    const send = ({ all }: Record<string, string>): Promise<unknown> =>
      changeWork(
        all
          ? request('delete', '/api/v1/imports/{id}/uncounted', { path: { id: item.import_id } })
          : request('delete', '/api/v1/imports/uncounted/{id}', { path: { id: item.id } }),
      );
    setDialog(
      <Confirm title={`Dismiss ${placeOf(item)}?`} label="Dismiss" onConfirm={send} onClose={close}>
        <p>
          This work{!!item.hours && ` (${formatHourCount(item.hours)})`} stays unpaid, and timesheets stop warning about
          it.
        </p>
        <label>
          <input type="checkbox" name="all" /> Also dismiss the rest of this file, for all people and months
        </label>
      </Confirm>,
    );
  }

  const buttons = (item: Item): VNode[] => [
    rowButton('Resolve', placeOf(item), () => resolve(item)),
    rowButton('Dismiss', placeOf(item), () => dismiss(item)),
  ];
  return (
    <>
      <Table
        title="Not counted"
        subtitle={`Resolve a row to enter what should count, or dismiss it.${isTruncated ? ' There is more. Choose a shorter period to see it all.' : ''}`}
        columns={[...COLUMNS, { label: 'Actions', isActions: true, cell: buttons }]}
        rows={items}
        pageSize={5}
        empty={null}
      />
      {dialog}
    </>
  );
}
