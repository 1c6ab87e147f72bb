import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { recordUrl } from '../deadLetters/selection';
import { formatCode, formatDate, PLACEHOLDER_TIMES } from '../ui/format';
import { Banner, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

const STATES: Record<string, [tone: Tone, title: string, explanation?: string]> = {
  stored: ['good', 'This event is stored'],
  dead_letter: ['warn', 'This event became a dead letter'],
  redriven: ['good', 'This event failed, and was stored after a redrive'],
  discarded: ['neutral', 'This event failed, and its dead letter was discarded', "It isn't stored."],
  in_flight: [
    'accent',
    "This offset hasn't been processed yet",
    'Its record is waiting in Kafka, or has not been written yet.',
  ],
  passed: [
    'neutral',
    'This offset was processed without storing an event',
    'It was a duplicate, was erased or undone, or was dropped by a traffic rule.',
  ],
  row_gone: ['neutral', 'This event was stored and later removed', 'It was erased, or its retention period ended.'],
};

const STEPS: Record<string, string> = { logged: 'Written to Kafka', closed: 'Dead letter closed' };

const COLUMNS: Column<Schema<'TrailStep'>>[] = [
  {
    label: 'Time',
    value: step => step.at,
    cell: step => formatDate(step.at, { hour: '2-digit', minute: '2-digit', second: '2-digit' }),
  },
  { label: 'Step', value: ({ step }) => STEPS[step] ?? formatCode(step) },
  { label: 'Detail', value: step => step.detail, wraps: true },
];

export function EventResult({ trail }: { trail: Schema<'EventTrail'> }): VNode {
  const [tone, title, explanation] = STATES[trail.state] ?? ['neutral', formatCode(trail.state)];
  return (
    <>
      <Banner tone={tone} title={title}>
        <p>{explanation ?? (trail.event_id && `Event id ${trail.event_id}`)}</p>
        {trail.dead_letters.map(position => (
          <p key={recordUrl(position)}>
            <a
              href={recordUrl(position)}
            >{`Open the dead letter at offset ${position.offset} (${position.consumer})`}</a>
          </p>
        ))}
      </Banner>
      {trail.steps.length > 0 && (
        <Table title="History" subtitle={PLACEHOLDER_TIMES} columns={COLUMNS} rows={trail.steps} empty={null} />
      )}
    </>
  );
}
