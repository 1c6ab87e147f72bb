import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { PersonLink } from '../shell/links';
import { pageUrl } from '../shell/location';
import { Card } from '../ui/Card';
import { Definition } from '../ui/Definition';
import { saveCsv } from '../ui/files';
import { formatDate, formatHours, formatNumber, personName } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Empty } from '../ui/Messages';
import { NoPeople } from './search';

export const HEATMAP_DAYS_MAX = 92;

const TITLE = 'Hours by day';
const PAGE_SIZE = 25;
const LEVELS = 5;
const MONTH_ONLY = { day: undefined, year: undefined };
const MOVES: Record<string, [rows: number, columns: number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
};

export function Heatmap({ dates, people }: { dates: string[]; people: Schema<'PersonComparison'>[] }): VNode {
  const [limit, setLimit] = useState(PAGE_SIZE);
  const scroller = useRef<HTMLDivElement>(null);
  // Where not all days fit, the latest matter most.
  useLayoutEffect(() => scroller.current?.scrollTo(scroller.current.scrollWidth, 0), []);
  if (dates.length === 0 || people.length === 0)
    return (
      <Card title={TITLE}>
        {dates.length > 0 ? (
          <NoPeople isSearch />
        ) : (
          <Empty title="This period is too long">Choose at most {HEATMAP_DAYS_MAX} days to see each day.</Empty>
        )}
      </Card>
    );

  const shown = people.slice(0, limit);
  const longest = Math.max(1, ...shown.map(p => Math.max(...p.active_time_by_date_s)));
  const days = dates.map(date => ({
    date,
    label: formatDate(date, { weekday: 'short' }),
    class: new Date(date).getUTCDay() === 1 ? 'week-start' : undefined,
  }));

  function save(): void {
    const rows = people.map(p => [personName(p), p.user_id, ...p.active_time_by_date_s.map(s => s / 3600)]);
    saveCsv([['Person', 'User id', ...dates], ...rows], 'hours-by-day.csv');
  }

  const download = (
    <button type="button" class="quiet" aria-label={`Download ${TITLE} as CSV`} onClick={save}>
      <Icon name="download" /> CSV
    </button>
  );
  return (
    <Card title={TITLE} subtitle="Select a day to see its timeline. Arrow keys move between days." actions={download}>
      <div class="heatmap" ref={scroller}>
        <table aria-label={TITLE} onKeyDown={moveFocus}>
          <thead>
            <tr>
              <th scope="col">Person</th>
              {days.map(day => (
                <th key={day.date} scope="col" class={day.class} title={day.label}>
                  <div>{day.date.endsWith('-01') ? formatDate(day.date, MONTH_ONLY) : day.label[0]}</div>
                  {Number(day.date.slice(8))}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map(person => (
              <tr key={person.user_id}>
                <th scope="row">
                  <PersonLink id={person.user_id} name={person.user_name} />
                </th>
                {days.map((day, index) => {
                  const seconds = person.active_time_by_date_s[index] ?? 0;
                  const label = `${personName(person)}, ${day.label}: ${formatHours(seconds, 2)} h`;
                  return (
                    <td key={day.date} class={day.class}>
                      <a
                        class="heat"
                        href={pageUrl('person', { user: person.user_id, day: day.date })}
                        title={label}
                        tabIndex={-1}
                        data-level={Math.ceil((LEVELS * seconds) / longest)}
                      >
                        <span class="visually-hidden">{label}</span>
                      </a>
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <div class="row spread muted">
        <div class="heat-legend small">
          0 h
          {Array.from({ length: LEVELS + 1 }, (_, level) => (
            <span key={level} class="heat" data-level={level} />
          ))}
          {`${formatHours(longest)} h`}
          <Definition label={TITLE} metric="active_time_s" />
        </div>
        {people.length > limit && (
          <div class="row">
            {`Showing ${formatNumber(limit)} of ${formatNumber(people.length)}`}
            <button type="button" onClick={() => setLimit(limit + PAGE_SIZE)}>
              Show more
            </button>
          </div>
        )}
      </div>
    </Card>
  );
}

/** Only the names are tab stops, because hundreds of days would be in the way. */
function moveFocus(event: KeyboardEvent): void {
  const move = MOVES[event.key];
  const cell = (event.target as Element).closest<HTMLTableCellElement>('td, th');
  if (!move || !cell || event.altKey) return;
  event.preventDefault();
  const row = cell.closest('table')?.rows[(cell.parentElement as HTMLTableRowElement).rowIndex + move[0]];
  row?.cells[cell.cellIndex + move[1]]?.querySelector('a')?.focus();
}
