import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { timeZone } from '../shell/selection';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { Field } from '../ui/Form';
import { addDays, formatDate, localDate } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { Table } from '../ui/Table';
import { DAY, HOURS, OBJECTS, PERSON, rowButton } from './columns';
import { describeSum } from './describe';

type Day = Schema<'EarlierDay'>;
type Selection = { source?: string; user_id?: string; from: string; to: string };

const [DEFAULT_DAYS, PENDING_REFRESH_MS] = [62, 5000];

/**
 * Takes back imported work that belongs to no listed import.
 * @param around The day in the middle of the first period. By default, that period ends today.
 */
export function EarlierImports({ around, onClose }: { around?: string; onClose: () => void }): VNode {
  const to = around ? addDays(around, DEFAULT_DAYS / 2) : localDate(Date.now());
  const [filter, setFilter] = useState<Selection>({ from: addDays(to, -DEFAULT_DAYS), to });
  const [chosen, setChosen] = useState<{ selection: Selection; days: Day[] }>();
  const [isPending, setIsPending] = useState(false);
  const query = { from: filter.from, to: filter.to, tz: timeZone() };
  const list = useQuery('/api/v1/imports/earlier', { query }, isPending ? PENDING_REFRESH_MS : undefined);
  const all = list.data?.days ?? [];
  const source = filter.source ?? all[0]?.source;
  const ofSource = all.filter(day => day.source === source);
  const days = ofSource.filter(day => !filter.user_id || day.user_id === filter.user_id);

  const control = (name: keyof Selection): object => ({
    value: { ...filter, source }[name] ?? '',
    onChange: (event: Event) => setFilter({ ...filter, [name]: (event.target as HTMLInputElement).value }),
  });
  const choices = (values: (string | undefined)[]): VNode[] =>
    toOptions([...new Set(values.flatMap(value => value || []))].sort());
  const dayButton = (day: Day): VNode =>
    rowButton(t('Take back'), t('{person} on {date}', { person: day.user_id, date: formatDate(day.date) }), () =>
      setChosen({ selection: { source, user_id: day.user_id, from: day.date, to: day.date }, days: [day] }),
    );

  async function undo({ source = '', user_id, from, to }: Selection): Promise<void> {
    const body = { source, user_id: user_id || null, from, to, tz: query.tz };
    // Otherwise the list could move on to another source, whose work the next click would take back.
    setFilter({ ...filter, source });
    const { state } = await changeWork(request('post', '/api/v1/imports/earlier/undo', { body }));
    setIsPending(state === 'undoing');
    list.reload();
  }

  return (
    <Dialog title={t('Earlier imports')} isWide onClose={onClose}>
      <p class="muted">
        {t(
          'This work belongs to no listed import. It came from a webhook or a connector, or was imported ' +
            'with Pipeline 0.2 or earlier. Days end at midnight, so a night shift is in two of them.',
        )}
      </p>
      <div class="import-fields">
        <Field label={t('First day')}>
          <input type="date" {...control('from')} />
        </Field>
        <Field label={t('Last day')}>
          <input type="date" {...control('to')} />
        </Field>
        <Field label={t('Source')}>
          <select {...control('source')}>{choices([source, ...all.map(day => day.source)])}</select>
        </Field>
        <Field label={t('Person')}>
          <select {...control('user_id')}>
            <option value="">{t('Everyone')}</option>
            {choices([filter.user_id, ...ofSource.map(day => day.user_id)])}
          </select>
        </Field>
      </div>
      {isPending && (
        <Banner tone="warn">{t('This continues in the background. The work is listed until it is taken back.')}</Banner>
      )}
      <Load query={list}>
        {({ is_truncated }) => (
          <Table
            title={t('Work by day')}
            subtitle={is_truncated && t('There is more. Choose a shorter period to see it all.')}
            actions={
              days.length > 1 &&
              !is_truncated && (
                <button type="button" onClick={() => setChosen({ selection: { ...filter, source }, days })}>
                  {t('Take back all')}
                </button>
              )
            }
            columns={[PERSON, DAY, HOURS, OBJECTS, { label: t('Actions'), isActions: true, cell: dayButton }]}
            rows={days}
            rowKey={day => `${day.date} ${day.user_id}`}
            pageSize={10}
            empty={<Empty title={t('No such work in this period')}>{t('Choose the days on which it was done.')}</Empty>}
          />
        )}
      </Load>
      {chosen && (
        <Confirm
          title={t('Take back this work?')}
          label={t('Take back')}
          onConfirm={() => undo(chosen.selection)}
          onClose={() => setChosen(undefined)}
        >
          <Effect {...chosen} />
        </Confirm>
      )}
    </Dialog>
  );
}

function Effect({ selection: { source, user_id, from, to }, days }: { selection: Selection; days: Day[] }): VNode {
  const period = from === to ? formatDate(to) : `${formatDate(from)} – ${formatDate(to)}`;
  return (
    <p>
      {rich(
        'This takes back <b>{work}</b> of <person></person> ({period}), in all projects of the source ' +
          '“{source}”. Listed imports and other sources stay. A connector pulls its work again, but a ' +
          "webhook doesn't resend it.",
        {
          work: describeSum(days),
          period,
          source: source ?? '',
          b: text => <strong>{text}</strong>,
          person: () => <bdi>{user_id || t('everyone')}</bdi>,
        },
      )}
    </p>
  );
}
