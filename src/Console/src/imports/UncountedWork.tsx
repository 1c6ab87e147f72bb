import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork, useLiveQuery } from '../api/useLiveQuery';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { ClosedMonthNote } from '../pay/ClosedMonthNote';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatDate, formatHourCount, sentences } from '../ui/format';
import { Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { DAY, HOURS, PERSON, rowButton } from './columns';
import { describeSum } from './describe';
import { EntryDialog } from './EntryDialog';
import { reasonName } from './reasons';
import { reword } from './wording';

type Item = Schema<'UncountedItem'>;

/** `from` and `to` are dates, and both are included. */
export interface WorkFilter {
  from: string;
  to: string;
  tz: string;
  user_id?: string;
  project_id?: string;
}

const RESOLUTIONS: Record<string, string> = { stray_date: t('Enter the date'), shared_rows: t('Enter the people') };

/** These have hours that count already, so an entry would add to them. */
const ALREADY_PAID = ['possible_correction', 'paid_twice'];

const resolutionOf = ({ reason, can_count }: Item): string | undefined =>
  can_count || ALREADY_PAID.includes(reason) ? RESOLUTIONS[reason] : t('Resolve');

const workOf = ({ hours, objects }: Item): string => describeSum([{ hours: hours ?? 0, objects: objects ?? 0 }]);

function placeOf({ where, file }: Item): string {
  // A long annotation is found in the stored events, so it has a time instead of a row.
  if (/^\d\d:\d\d$/.test(where)) return t('the annotation at {time}', { time: where });
  return file ? t('{place} of {file}', { place: apiText(where), file }) : apiText(where);
}

const causeOf = ({ detail, reason }: Item): string => (detail ? reword(detail) : reasonName(reason));

function describeDismissal({ reason, hours }: Item): string {
  if (ALREADY_PAID.includes(reason)) return t('The hours stay as they are, and timesheets stop warning about them.');
  return hours
    ? t('This work ({hours}) stays unpaid, and timesheets stop warning about it.', { hours: formatHourCount(hours) })
    : t('This work stays unpaid, and timesheets stop warning about it.');
}

const COLUMNS: Column<Item>[] = [
  PERSON,
  DAY,
  HOURS,
  { label: t('Where'), isDownloadOnly: true, value: placeOf },
  {
    label: t('Why'),
    wraps: true,
    value: causeOf,
    cell: item => (
      <>
        {causeOf(item)}
        <div class="muted small">{placeOf(item)}</div>
      </>
    ),
  },
];

export function UncountedOfImport({ id }: { id: string }): VNode {
  const details = useLiveQuery('/api/v1/imports/{id}', { path: { id } });
  return (
    <Load query={details}>
      {({ uncounted }) =>
        uncounted?.length ? (
          <UncountedWork items={uncounted} importId={id} />
        ) : (
          <p>{t('No row of this import is still open.')}</p>
        )
      }
    </Load>
  );
}

interface UncountedWorkProps {
  items: Item[];
  /** What selected the items: a filter or an import. */
  filter?: WorkFilter;
  importId?: string;
  isTruncated?: boolean;
}

/** Rows and hours that don't count, until someone counts, resolves or dismisses them. */
export function UncountedWork({ items, filter, importId, isTruncated }: UncountedWorkProps): VNode {
  const [dialog, setDialog] = useState<VNode>();
  const close = (): void => setDialog(undefined);

  function resolve(item: Item): void {
    setDialog(
      <EntryDialog
        title={t('Resolve {place}', { place: placeOf(item) })}
        initial={{ ...item, resolves: item.id }}
        isShared={item.reason === 'shared_rows'}
        onClose={close}
      >
        <p class="muted">
          {sentences(causeOf(item), item.can_count && t('The row has {work}.', { work: workOf(item) }))}
        </p>
      </EntryDialog>,
    );
  }

  function count(item: Item): void {
    async function send({ all }: Record<string, string>): Promise<void> {
      const { refusals } = await changeWork(
        all && item.import_id
          ? request('post', '/api/v1/imports/{id}/uncounted/count', { path: { id: item.import_id } })
          : request('post', '/api/v1/imports/uncounted/{id}/count', { path: { id: item.id } }),
      );
      const [first] = refusals;
      if (first) throw new Error(t('{place}: {reason}', { place: apiText(first.where), reason: reword(first.detail) }));
      close();
    }
    setDialog(
      <Dialog title={t('Count {place}?', { place: placeOf(item) })} onClose={close}>
        <Form submitLabel={t('verb::Count')} onSubmit={send} onCancel={close}>
          <p>
            {t('This adds {work} for {person} on {date}, as the row says.', {
              work: workOf(item),
              person: item.user_id ?? '',
              date: formatDate(item.date),
            })}
          </p>
          <ClosedMonthNote dates={[item.date]} />
          <label>
            <input type="checkbox" name="all" />{' '}
            {t('Also count the other held rows of this file, for all people and months')}
          </label>
        </Form>
      </Dialog>,
    );
  }

  function dismiss(item: Item): void {
    const id = item.import_id ?? importId;
    const send = ({ all }: Record<string, string>): Promise<unknown> =>
      changeWork(
        !all
          ? request('delete', '/api/v1/imports/uncounted/{id}', { path: { id: item.id } })
          : id
            ? request('delete', '/api/v1/imports/{id}/uncounted', { path: { id } })
            : request('delete', '/api/v1/imports/uncounted', { query: { ...filter, reason: item.reason } }),
      );
    setDialog(
      <Confirm
        title={t('Dismiss {place}?', { place: placeOf(item) })}
        label={t('Dismiss')}
        onConfirm={send}
        onClose={close}
      >
        <p>{describeDismissal(item)}</p>
        {!item.import_id && <p>{t('To pay it instead, have an operator raise the limit and replay the events.')}</p>}
        <label>
          <input type="checkbox" name="all" />{' '}
          {id
            ? t('Also dismiss the rest of this file, for all people and months')
            : t('Also dismiss all other long annotations in this list')}
        </label>
      </Confirm>,
    );
  }

  function buttons(item: Item): VNode[] {
    const actions = [
      [item.can_count && t('verb::Count'), count],
      [resolutionOf(item), resolve],
      [t('Dismiss'), dismiss],
    ] as const;
    return actions.flatMap(([label, open]) => (label ? rowButton(label, placeOf(item), () => open(item)) : []));
  }

  return (
    <>
      <Table
        title={t('Not counted')}
        subtitle={sentences(
          t('This work stays unpaid until you count it or enter what should count. Dismiss it if that is right.'),
          isTruncated && t('There is more. Choose a shorter period to see it all.'),
        )}
        columns={[...COLUMNS, { label: t('Actions'), isActions: true, cell: buttons }]}
        rows={items}
        rowKey={item => item.id}
        pageSize={5}
        empty={null}
      />
      {dialog}
    </>
  );
}
