import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { canOperateAllTenants, canSeeTeam } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { TimeZoneFilter } from '../shell/Filters';
import { pageUrl, param, setParams } from '../shell/location';
import { timeZone } from '../shell/selection';
import { Choice } from '../ui/Form';
import {
  formatCount,
  formatDate,
  formatDateTime,
  formatNumber,
  formatTime,
  localDate,
  PLACEHOLDER_TIMES,
} from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';

type Entry = Schema<'UserTrailEntry'>;

const DAYS = [2, 7, 30, 90];

const STATES = [
  ['stored', 'Stored', 'Stored events that occurred or were received in the period.'],
  ['waiting', 'Waiting', 'Events that are safe in Kafka but not stored yet.'],
  ['dead_lettered', 'Dead letters', "Events that couldn't be stored, including discarded ones."],
  ['dropped', 'Dropped', 'Events that a traffic rule for this person discarded, over the whole life of the rule.'],
] as const;

const SCOPES: Record<string, string> = {
  user: 'This person',
  rule: 'Everyone the rule matches',
  tenant: 'Everyone in the tenant',
};

const EVENTS: Column<Entry> = {
  label: 'Events',
  definition: 'The number of events.',
  isNumber: true,
  isAnswer: true,
  value: e => e.count,
};

const NOT_STORED: Column<Entry>[] = [
  { label: 'State', value: e => STATES.find(([state]) => state === e.state)?.[1] ?? 'Rejected' },
  EVENTS,
  {
    label: 'Whose',
    definition: "Rejected events and some dropped ones aren't recorded by person, so they may be someone else's.",
    value: e => SCOPES[e.scope],
  },
  { label: 'Why', value: e => e.detail.replaceAll('_', ' '), wraps: true },
  { label: 'From', value: e => e.from, cell: e => formatDateTime(e.from) },
  { label: 'To', value: e => e.to, cell: e => formatDateTime(e.to) },
];

export function PersonResult({ id, name }: { id: string; name?: string | null }): VNode {
  const days = DAYS.find(days => `${days}` === param('days')) ?? 7;
  const query = useQuery('/api/v1/ops/trail', { query: { user_id: id, days, tz: timeZone() } });
  return (
    <>
      <div class="row">
        <Choice
          label="Period"
          options={DAYS.map(days => [days, `${days} days`])}
          value={days}
          onChange={days => setParams({ days })}
        />
        <TimeZoneFilter />
      </div>
      <Load query={query}>{trail => <Trail trail={trail} name={name ?? id} />}</Load>
    </>
  );
}

function Trail({ trail, name }: { trail: Schema<'UserTrail'>; name: string }): VNode {
  const { totals, entries, user_id: user } = trail;
  const stored = entries.filter(e => e.state === 'stored' && e.count).reverse();
  const notStored = entries.filter(e => e.state !== 'stored' && (e.count !== 0 || e.detail));
  // Events that a rule drops were accepted first, unlike those that Ingest rejects or a client drops.
  const isComplete = notStored.every(e => e.scope === 'tenant');
  const isUncertain = !(totals.waiting || totals.dead_lettered || totals.dropped);
  const since = `since ${formatDateTime(trail.from)}`;
  const dayLink = ({ from }: Entry): VNode | string => {
    const label = formatDate(from, { weekday: 'short' });
    return canSeeTeam() && from ? (
      <a href={pageUrl('person', { user, day: localDate(from), project: null })}>{label}</a>
    ) : (
      label
    );
  };
  return (
    <>
      <Banner
        tone={stored.length && !notStored.length ? 'good' : 'warn'}
        title={
          !isComplete
            ? `Some events from ${name} ${isUncertain ? 'may not be' : "aren't"} stored`
            : totals.stored
              ? `Every accepted event from ${name} is stored`
              : `Nothing from ${name} was accepted`
        }
      >
        {totals.dead_lettered > 0 && (
          <p>
            {formatCount(totals.dead_lettered, 'event')} failed {since}.{' '}
            <a href={pageUrl('dead-letters', { user })}>Open their dead letters</a> to fix and redrive them.
          </p>
        )}
        {notStored.some(e => e.state === 'waiting') && canOperateAllTenants() && (
          <p>
            <a href={pageUrl('status')}>Check the status</a> to see why events may be waiting.
          </p>
        )}
        {totals.dropped > 0 && <p>A traffic rule dropped {formatCount(totals.dropped, 'event')}.</p>}
        {notStored.some(e => e.scope !== 'user') && (
          <p>Some events were rejected or dropped, and they may include theirs.</p>
        )}
        {isComplete && (
          <p>
            {totals.stored
              ? `This covers events that occurred or arrived ${since}. If a day is missing below, check their tool or connector.`
              : `No events ${since}. Check the spelling, choose a longer period, or check their tool or connector.`}
          </p>
        )}
      </Banner>
      <Stats>
        {STATES.map(([state, label, definition]) => (
          <Stat key={state} label={label} definition={definition} value={formatNumber(totals[state])} />
        ))}
      </Stats>
      {notStored.length > 0 && <Table title="Not stored" columns={NOT_STORED} rows={notStored} empty={null} />}
      {stored.length > 0 && (
        <Table
          title="Stored by day"
          subtitle={`Older days are listed if their events arrived in the period, as after an import. Otherwise, an unexpected day or project suggests a wrong clock or a wrong project id in the tool. ${PLACEHOLDER_TIMES}`}
          columns={[
            { label: 'Day', value: e => e.from && localDate(e.from), cell: dayLink },
            { label: 'Project', value: e => e.project_name ?? e.project_id },
            { label: 'Project id', value: e => e.project_id, isDownloadOnly: true },
            EVENTS,
            { label: 'First', value: e => e.from, cell: e => formatTime(e.from) },
            { label: 'Last', value: e => e.to, cell: e => formatTime(e.to) },
          ]}
          rows={stored}
          empty={null}
        />
      )}
    </>
  );
}
