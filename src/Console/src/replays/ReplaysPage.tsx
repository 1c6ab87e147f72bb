import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { useQuery } from '../api/useQuery';
import { pageUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { formatDateTime } from '../ui/format';
import { Badge, Empty, Load } from '../ui/Messages';
import { NumberInput } from '../ui/NumberInput';
import { type Column, Table } from '../ui/Table';
import { ReplayDetails, ReplayProgress } from './ReplayDetails';
import { describeState, formatLimit, REFRESH_MS, type Replay } from './state';

const COLUMNS: Column<Replay>[] = [
  {
    label: 'Replay',
    value: replay => replay.name,
    cell: ({ name }) => <a href={pageUrl('replays', { replay: name })}>{name}</a>,
  },
  {
    label: 'State',
    isAnswer: true,
    value: replay => describeState(replay)[0],
    cell: replay => <Badge tone={describeState(replay)[1]}>{describeState(replay)[0]}</Badge>,
  },
  {
    label: 'Longest duration',
    definition: 'The longest event that it counts as work. The download has seconds.',
    isNumber: true,
    value: replay => replay.longest_duration_s,
    cell: formatLimit,
  },
  { label: 'Created', value: replay => replay.requested_at, cell: replay => formatDateTime(replay.requested_at) },
  { label: 'Progress', cell: replay => <ReplayProgress replay={replay} /> },
  { label: 'Processed', definition: 'Kafka records that it has stored.', isNumber: true, value: r => r.passed },
  { label: 'Left', definition: 'Records that it still lacks.', isNumber: true, value: r => r.left },
];

export function ReplaysPage(): VNode {
  const name = param('replay');
  return name ? <ReplayDetails key={name} name={name} /> : <ReplayList />;
}

function ReplayList(): VNode {
  const [isStarting, setIsStarting] = useState(false);
  const replays = useQuery('/api/v1/ops/replays', {}, REFRESH_MS);
  return (
    <Page
      title="Replays"
      subtitle="Count all events again in a separate copy, compare it, and make it live."
      controls={
        <button type="button" class="primary" onClick={() => setIsStarting(true)}>
          Start a replay
        </button>
      }
    >
      <Load query={replays}>
        {data => (
          <Table
            title="All replays"
            columns={COLUMNS}
            rows={data.replays}
            empty={<Empty title="No replays">Start one to apply a changed definition to past data.</Empty>}
          />
        )}
      </Load>
      {isStarting && <StartDialog onClose={() => setIsStarting(false)} />}
    </Page>
  );
}

function StartDialog({ onClose }: { onClose: () => void }): VNode {
  async function start({ name, minutes, ...texts }: Record<string, string>): Promise<void> {
    const longest_duration_s = minutes ? Number(minutes) * 60 : undefined;
    const given = Object.fromEntries(Object.entries(texts).filter(([, text]) => text));
    const query = { name: name || undefined, longest_duration_s, ...given };
    setParams({ replay: (await request('post', '/api/v1/ops/replays', { query })).name });
  }

  return (
    <Dialog title="Start a replay" onClose={onClose}>
      <Form submitLabel="Start" onSubmit={start} onCancel={onClose}>
        <p>
          It covers all tenants and takes as much disk space as the live data. Statistics stay as they are until you
          promote it.
        </p>
        <Field label="Name" hint="Optional. Letters, digits, dots, dashes and underscores.">
          <input name="name" maxLength={64} />
        </Field>
        <Field
          label="Longest duration in minutes"
          hint="The longest event that counts as work. Leave it empty to keep the current limit."
        >
          <NumberInput name="minutes" isInteger min={1} max={480} />
        </Field>
        <details>
          <summary>Repair stored events</summary>
          <div class="stack">
            <Field label="Transform" hint="A Python file in the processors' folder of algorithms, without .py.">
              <input name="repair" />
            </Field>
            <Field label="Events since" hint="The events' own time, such as 2026-03-02T00:00:00Z.">
              <input name="repair_from" />
            </Field>
            <Field label="Events before">
              <input name="repair_to" />
            </Field>
            <Field label="Only this tenant" hint="Leave it empty for all tenants.">
              <input name="repair_tenant" />
            </Field>
          </div>
        </details>
        <details>
          <summary>Replay only a part</summary>
          <div class="stack">
            <p class="muted small">
              Enter times such as 2026-03-02T00:00:00Z, or offsets such as efficiency.events/3/42.
            </p>
            <Field label="From">
              <input name="from" />
            </Field>
            <Field label="To">
              <input name="to" />
            </Field>
          </div>
        </details>
      </Form>
    </Dialog>
  );
}
