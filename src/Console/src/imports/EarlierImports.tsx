import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { changeWork } from '../api/useLiveQuery';
import { useQuery } from '../api/useQuery';
import { timeZone } from '../shell/selection';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { Field } from '../ui/Form';
import { addDays, formatCount, formatDate, formatHourCount, localDate } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { Table } from '../ui/Table';
import { DAY, HOURS, OBJECTS, PERSON, rowButton } from './columns';

type Day = Schema<'EarlierDay'>;
type Selection = { source?: string; user_id?: string; from: string; to: string };

const [DEFAULT_DAYS, PENDING_REFRESH_MS] = [62, 5000];

/** Takes back imported work that belongs to no listed import. */
export function EarlierImports({ onClose }: { onClose: () => void }): VNode {
  const today = localDate(Date.now());
  const [filter, setFilter] = useState<Selection>({ from: addDays(today, -DEFAULT_DAYS), to: today });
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
  const options = (values: (string | undefined)[]): VNode[] =>
    [...new Set(values.filter(Boolean))].sort().map(value => (
      <option key={value} value={value}>
        {value}
      </option>
    ));
  const dayButton = (day: Day): VNode =>
    rowButton('Take back', `${day.user_id} on ${formatDate(day.date)}`, () =>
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
    <Dialog title="Earlier imports" isWide onClose={onClose}>
      <p class="muted">
        This work belongs to no listed import. It came from a webhook or a connector, or was imported with Pipeline 0.2
        or earlier. Days end at midnight, so a night shift is in two of them.
      </p>
      <div class="row">
        <Field label="First day">
          <input type="date" {...control('from')} />
        </Field>
        <Field label="Last day">
          <input type="date" {...control('to')} />
        </Field>
        <Field label="Source">
          <select {...control('source')}>{options([source, ...all.map(day => day.source)])}</select>
        </Field>
        <Field label="Person">
          <select {...control('user_id')}>
            <option value="">Everyone</option>
            {options([filter.user_id, ...ofSource.map(day => day.user_id)])}
          </select>
        </Field>
      </div>
      {isPending && (
        <Banner tone="warn">This continues in the background. The work is listed until it is taken back.</Banner>
      )}
      <Load query={list}>
        {({ is_truncated }) => (
          <Table
            title="Work by day"
            subtitle={is_truncated && 'There is more. Choose a shorter period to see it all.'}
            actions={
              days.length > 1 &&
              !is_truncated && (
                <button type="button" onClick={() => setChosen({ selection: { ...filter, source }, days })}>
                  Take back all
                </button>
              )
            }
            columns={[PERSON, DAY, HOURS, OBJECTS, { label: 'Actions', isActions: true, cell: dayButton }]}
            rows={days}
            pageSize={10}
            empty={<Empty title="No such work in this period">Choose the days on which it was done.</Empty>}
          />
        )}
      </Load>
      {chosen && (
        <Confirm
          title="Take back this work?"
          label="Take back"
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
  const sum = (name: 'hours' | 'objects'): number => days.reduce((total, day) => total + day[name], 0);
  return (
    <p>
      This takes back{' '}
      <strong>
        {formatHourCount(sum('hours'))} and {formatCount(sum('objects'), 'object')}
      </strong>{' '}
      of <bdi>{user_id || 'everyone'}</bdi> {from === to ? 'on' : `from ${formatDate(from)} to`} {formatDate(to)}, in
      all projects of the source “{source}”. Listed imports and other sources stay. A connector pulls its work again,
      but a webhook doesn't resend it.
    </p>
  );
}
