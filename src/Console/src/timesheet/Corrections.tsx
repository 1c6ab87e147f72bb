// The parts of the timesheet for callers who can correct imports.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useLiveQuery } from '../api/useLiveQuery';
import { apiText } from '../i18n/apiText';
import { rich, t } from '../i18n/messages';
import { rowButton } from '../imports/columns';
import { countRows, describeSum } from '../imports/describe';
import { EntryDialog, newEntryId, ReasonField, saveEntry } from '../imports/EntryDialog';
import { UncountedWork, type WorkFilter } from '../imports/UncountedWork';
import { ClosedMonthNote } from '../pay/ClosedMonthNote';
import { Confirm } from '../ui/Confirm';
import { formatDate, formatHourCount, localDate } from '../ui/format';
import { ErrorMessage, Load } from '../ui/Messages';
import type { Column } from '../ui/Table';
import { type Day, Days, type DaysProps } from './Days';

type Entry = Schema<'ImportEntry'>;

/** A day with more rows than this shows them on demand. */
const ROWS_SHOWN_MAX = 3;

const originOf = ({ reason, where, file, source }: Entry): string =>
  reason ? t('Entry: {reason}', { reason }) : t('{where} of {file}', { where: apiText(where), file: file ?? source });

export function AddEntry({ filter }: { filter: WorkFilter }): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const [date] = [filter.to, localDate(Date.now())].sort();
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        {t('Add entry')}
      </button>
      {isOpen && (
        <EntryDialog title={t('Add an entry')} initial={{ ...filter, date }} onClose={() => setIsOpen(false)}>
          <p class="muted">{t("For work that no tool or file has, such as training. It adds to the day's hours.")}</p>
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
        uncounted.length > 0 && <UncountedWork items={uncounted} filter={filter} isTruncated={is_truncated} />
      }
    </Load>
  );
}

/** One person's days, each with its imported rows and manual entries. */
export function CorrectableDays({ filter, ...props }: DaysProps & { filter: WorkFilter }): VNode {
  const list = useLiveQuery('/api/v1/imports/entries', { query: filter });
  const [dialog, setDialog] = useState<VNode>();
  const close = (): void => setDialog(undefined);

  function buttons(entry: Entry): VNode[] {
    const { id: replaces, user_id, project_id, date } = entry;
    const origin = originOf(entry);
    const work = { hours: formatHourCount(entry.hours), objects: entry.objects, date: formatDate(date) };
    const id = newEntryId();
    const remove = ({ reason = '' }): Promise<unknown> =>
      saveEntry({ id, user_id, project_id, date, hours: 0, reason, replaces });
    return [
      rowButton(t('verb::Correct'), origin, () =>
        setDialog(
          <EntryDialog title={t('Correct {origin}', { origin })} initial={{ ...entry, replaces }} onClose={close}>
            <p class="muted">
              {t(
                'This entry replaces the row, with its {hours} and {objects, plural, one {# object} other {# ' +
                  'objects}} on {date}. Any task status stays.',
                work,
              )}
            </p>
          </EntryDialog>,
        ),
      ),
      rowButton(t('Remove'), origin, () =>
        setDialog(
          <Confirm title={t('Remove {origin}?', { origin })} label={t('Remove')} onConfirm={remove} onClose={close}>
            <p>
              {rich(
                'This takes back <b>{hours} and {objects, plural, one {# object} other {# objects}} on {date}</b>. ' +
                  "The day's other work stays.",
                { ...work, b: text => <strong>{text}</strong> },
              )}
            </p>
            <ClosedMonthNote dates={[date]} />
            <ReasonField />
          </Confirm>,
        ),
      ),
    ];
  }

  const entries = list.data?.entries ?? [];
  // A row with only a date is paid on that date in every zone.
  const dayOf = (entry: Entry): string =>
    [filter.from, entry.has_times ? localDate(entry.starts_at) : entry.date].sort()[1] as string;
  const byDay = new Map<string, Entry[]>();
  for (const entry of entries) byDay.set(dayOf(entry), [...(byDay.get(dayOf(entry)) ?? []), entry]);
  const entriesOf = (day: Day): Entry[] => byDay.get(day.date) ?? [];
  const column: Column<Day> = {
    label: t('Imported rows and entries'),
    wraps: true,
    value: day => entriesOf(day).map(originOf).join('; '),
    cell: day => <DayEntries day={day} entries={entriesOf(day)} buttons={buttons} />,
  };
  const dates = [...byDay.keys()];
  const note = list.data?.is_truncated ? t('There is more. Choose a shorter period to see it all.') : undefined;
  return (
    <>
      <ErrorMessage error={list.error} onRetry={list.reload} />
      <Days {...props} details={entries.length > 0 ? { column, dates, note } : undefined} />
      {dialog}
    </>
  );
}

interface DayEntriesProps {
  day: Day;
  entries: Entry[];
  buttons: (entry: Entry) => VNode[];
}

function DayEntries({ day, entries, buttons }: DayEntriesProps): VNode | null {
  if (entries.length === 0) return null;
  // The day's own columns already describe a row that is all of its work.
  const isWholeDay = entries.length === 1 && entries[0]?.hours.toFixed(2) === day.payable_hours?.toFixed(2);
  const list = (
    <ul class="day-entries">
      {entries.map(entry => (
        <li key={entry.id}>
          <span>
            {originOf(entry)}
            {!isWholeDay && <span class="muted small">{`${entry.project_id} · ${describeSum([entry])}`}</span>}
          </span>
          {buttons(entry)}
        </li>
      ))}
    </ul>
  );
  return entries.length > ROWS_SHOWN_MAX ? (
    <details>
      <summary>{countRows(entries.length)}</summary>
      {list}
    </details>
  ) : (
    list
  );
}
