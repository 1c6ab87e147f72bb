// The parts of the timesheet for callers who can correct imports.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useLiveQuery } from '../api/useLiveQuery';
import { DAY, HOURS, OBJECTS, PROJECT, rowButton } from '../imports/columns';
import { EntryDialog, ReasonField, saveEntry } from '../imports/EntryDialog';
import { UncountedWork } from '../imports/UncountedWork';
import { Confirm } from '../ui/Confirm';
import { formatCount, formatDate, formatHourCount, localDate } from '../ui/format';
import { Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

/** `from` and `to` are dates, and both are included. */
export interface WorkFilter {
  from: string;
  to: string;
  tz: string;
  user_id?: string;
  project_id?: string;
}

type Entry = Schema<'ImportEntry'>;

const originOf = ({ reason, where, file, source }: Entry): string =>
  reason ? `Entry: ${reason}` : `${where} of ${file ?? source}`;

const COLUMNS: Column<Entry>[] = [DAY, HOURS, OBJECTS, PROJECT, { label: 'From', wraps: true, value: originOf }];

export function AddEntry({ filter }: { filter: WorkFilter }): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const [date] = [filter.to, localDate(Date.now())].sort();
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        Add entry
      </button>
      {isOpen && (
        <EntryDialog title="Add an entry" initial={{ ...filter, date }} onClose={() => setIsOpen(false)}>
          <p class="muted">For work that no tool or file has, such as training. It adds to the day's hours.</p>
        </EntryDialog>
      )}
    </>
  );
}

export function Uncounted({ filter }: { filter: WorkFilter }): VNode {
  const list = useLiveQuery('/api/v1/imports/uncounted', { query: filter });
  return (
    <Load query={list}>
      {({ uncounted, is_truncated }) =>
        uncounted.length > 0 && <UncountedWork items={uncounted} isTruncated={is_truncated} />
      }
    </Load>
  );
}

/** One person's imported rows and manual entries. */
export function Entries({ filter }: { filter: WorkFilter }): VNode {
  const list = useLiveQuery('/api/v1/imports/entries', { query: filter });
  const [dialog, setDialog] = useState<VNode>();
  const close = (): void => setDialog(undefined);

  function buttons(entry: Entry): VNode[] {
    const { id: replaces, user_id, project_id, date } = entry;
    const origin = originOf(entry);
    const work = `${formatHourCount(entry.hours)} and ${formatCount(entry.objects, 'object')} on ${formatDate(date)}`;
    const remove = ({ reason = '' }): Promise<unknown> =>
      saveEntry({ user_id, project_id, date, hours: 0, reason, replaces });
    return [
      rowButton('Correct', origin, () =>
        setDialog(
          <EntryDialog title={`Correct ${origin}`} initial={{ ...entry, replaces }} onClose={close}>
            <p class="muted">This entry replaces the row, with its {work}. Any task status stays.</p>
          </EntryDialog>,
        ),
      ),
      rowButton('Remove', origin, () =>
        setDialog(
          <Confirm title={`Remove ${origin}?`} label="Remove" onConfirm={remove} onClose={close}>
            <p>
              This takes back <strong>{work}</strong>. The day's other work stays.
            </p>
            <ReasonField />
          </Confirm>,
        ),
      ),
    ];
  }

  return (
    <>
      <Load query={list}>
        {({ entries, is_truncated }) =>
          entries.length > 0 && (
            <Table
              title="Imported rows and entries"
              subtitle={is_truncated && 'There is more. Choose a shorter period to see it all.'}
              columns={[...COLUMNS, { label: 'Actions', isActions: true, cell: buttons }]}
              rows={entries}
              pageSize={31}
              empty={null}
            />
          )
        }
      </Load>
      {dialog}
    </>
  );
}
