import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { currentUrl } from '../shell/location';
import { formatNumber, NONE } from '../ui/format';
import { Icon } from '../ui/Icon';
import { allTenantsUrl, describeState, type Overview } from './names';
import { type Connection, describeConnections, describeParts, type Part, type PartId } from './parts';
import './picture.css';

/** Each part's stage from the senders to the stores, its first lane and its number of lanes. */
const PLACES: Partial<Record<PartId, [stage: number, lane: number, lanes?: number]>> = {
  ingest: [1, 1],
  producers: [1, 2],
  requests: [1, 3],
  'events-topic': [3, 1, 2],
  'jobs-topic': [3, 3],
  'events-postgres': [5, 1],
  'events-influx': [5, 2],
  analysis: [5, 3],
  postgres: [7, 1],
  influxdb: [7, 2],
  rabbitmq: [7, 3],
};

const LANES = 3;

const place = (stage: number, lane = 0, lanes = 1): Record<string, number> => ({
  '--stage': stage,
  '--lane': lane,
  '--lanes': lanes,
});

/** The path of the events, from left to right, or from top to bottom on a phone. */
export function Picture({ overview }: { overview: Overview }): VNode {
  const parts = describeParts(overview);
  const connections = describeConnections(overview, parts);
  const boxes = (stage: number): VNode[] =>
    Object.entries(PLACES)
      .filter(([, [at]]) => at === stage)
      .map(([id, at]) => <Box key={id} id={id as PartId} part={parts[id as PartId]} style={place(...at)} />);
  const arrows = (stage: number): VNode[] =>
    connections
      .slice((stage / 2 - 1) * LANES, (stage / 2) * LANES)
      .map((connection, i) => <Arrow key={i} {...connection} parts={parts} style={place(stage, i + 1)} />);
  return (
    <section class="card picture" aria-label={t('The pipeline')}>
      <p class="picture-heading" style={place(1)}>
        {t('Senders')}
      </p>
      {boxes(1)}
      {arrows(2)}
      <Frame id="kafka" part={parts.kafka} stage={3} />
      {boxes(3)}
      {arrows(4)}
      <Frame id="processors" part={parts.processors} stage={5} />
      {boxes(5)}
      {arrows(6)}
      <p class="picture-heading" style={place(7)}>
        {t('Stores')}
      </p>
      {boxes(7)}
    </section>
  );
}

const toneOf = ({ state }: Part): string => (state === 'absent' ? state : state ? describeState(state)[1] : '');

function State({ state }: Part): VNode | null {
  if (!state) return null;
  const [label, tone] = describeState(state);
  return (
    <span class="picture-state">
      {tone !== 'neutral' && <Icon name={tone === 'good' ? 'check' : 'alert'} />} {label}
    </span>
  );
}

function Frame({ id, part, stage }: { id: PartId; part: Part; stage: number }): VNode {
  return (
    <>
      <div class={`picture-frame ${toneOf(part)}`} style={place(stage)} />
      <p class={`picture-heading framed ${toneOf(part)}`} style={place(stage)} data-part={id}>
        <a href={currentUrl({ part: id })}>{part.title}</a>{' '}
        {part.state ? <State {...part} /> : <span class="picture-state">{part.detail}</span>}
      </p>
    </>
  );
}

function Box({ id, part, style }: { id: PartId; part: Part; style: Record<string, number> }): VNode {
  const { title, detail, note, deadLetters } = part;
  return (
    <div class={`picture-box ${toneOf(part)}`} style={style} data-part={id}>
      <a class="picture-title" href={currentUrl({ part: id })}>
        {title}
      </a>
      <span class="picture-detail">{detail}</span>
      <State {...part} />
      {note && <span class="picture-note">{note}</span>}
      {!!deadLetters && (
        <a class="picture-note" href={allTenantsUrl('dead-letters')}>
          {t('{n, plural, one {# dead letter} other {# dead letters}}', { n: deadLetters })}
        </a>
      )}
    </div>
  );
}

interface ArrowProps extends Connection {
  parts: Record<PartId, Part>;
  style: Record<string, number>;
}

function Arrow({ from, to, rate, waiting, state, parts, style }: ArrowProps): VNode {
  const isStuck = !!waiting && waiting > 10 * (rate ?? 0);
  const isFlowing = !!rate && state === 'open';
  const shownRate = rate == null ? NONE : t('{rate}/s', { rate: formatNumber(rate, rate > 0 && rate < 10 ? 1 : 0) });
  return (
    <p class={`picture-arrow ${state}`} style={style} data-is-flowing={isFlowing} data-connection={`${from} ${to}`}>
      <span class="visually-hidden">{t('From {from} to {to}:', { from: parts[from].title, to: parts[to].title })}</span>
      <span class="picture-rate">{state === 'blocked' ? t('Blocked') : state === 'open' && shownRate}</span>
      <span class="picture-line">{state === 'blocked' && <Icon name="close" />}</span>
      <span class={isStuck ? 'picture-waiting stuck' : 'picture-waiting'}>
        {state !== 'absent' && waiting != null && t('{n, number} waiting', { n: waiting })}
      </span>
    </p>
  );
}
