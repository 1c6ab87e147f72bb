import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { number } from '../status/columns';
import { serverName } from '../status/names';
import { formatCode, formatDate, formatDateTime, formatNumber, NONE } from '../ui/format';
import { Badge, Empty } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

type Objective = Schema<'Objective'>;
type Forecast = Schema<'SpaceForecast'>;
type Step = Schema<'TuningStep'>;

/** Rounds down, so that a missed objective never looks reached. The addend only cancels floating-point errors. */
const formatShare = (share: number | null): string =>
  share === null ? NONE : `${Math.floor(share * 10_000 + 1e-9) / 100}%`;

const resultOf = ({ holds }: Objective): string => (holds == null ? 'No data' : holds ? 'Holds' : 'Missed');

function share(label: string, value: (objective: Objective) => number | null, definition: string): Column<Objective> {
  return { label, definition, value, isNumber: true, cell: o => formatShare(value(o)) };
}

const OBJECTIVES: Column<Objective>[] = [
  {
    label: 'Result',
    value: resultOf,
    cell: o => <Badge tone={o.holds == null ? 'neutral' : o.holds ? 'good' : 'bad'}>{resultOf(o)}</Badge>,
  },
  { label: 'Objective', value: o => o.description, wraps: true },
  share('Actual', o => o.actual, 'How often it was true in the last hour, rounded down.'),
  share('Target', o => o.target, 'How often it must be true for the objective to hold.'),
];

export function Score({ advice: { score, objectives } }: { advice: Schema<'Advice'> }): VNode {
  return (
    <Table
      title="Score"
      subtitle={
        score === null ? (
          'Nothing was measured in the last hour.'
        ) : (
          <>
            <strong class="stat-value">{score}</strong> of 100: the share of the objectives with data that held in the
            last hour
          </>
        )
      }
      columns={OBJECTIVES}
      rows={objectives}
      empty={null}
    />
  );
}

const FORECASTS: Column<Forecast>[] = [
  { label: 'Forecast', value: f => f.summary, wraps: true },
  { label: 'Server', value: f => `${serverName(f.server)} ${f.address ?? ''}`.trim() },
  {
    label: 'Runs out',
    definition: 'When nothing is left at the current rate. Empty if that is unknown or more than 10 years away.',
    value: f => f.runs_out_at,
    cell: f => (f.is_urgent ? <Badge tone="bad">{formatDateTime(f.runs_out_at)}</Badge> : formatDate(f.runs_out_at)),
  },
];

export function Forecasts({ forecasts }: { forecasts: Forecast[] }): VNode {
  const empty = (
    <Empty title="No forecast yet">
      Disks appear with the next snapshot of a processor, and Kafka's retention while there is a backlog.
    </Empty>
  );
  return <Table title="Disk space and retention" columns={FORECASTS} rows={forecasts} empty={empty} />;
}

const STEPS: Column<Step>[] = [
  { label: 'Time', value: s => s.at, cell: s => formatDateTime(s.at) },
  { label: 'Process', value: s => s.process, wraps: true },
  {
    label: 'Change',
    value: s =>
      `${s.setting} from ${formatNumber(s.from)} to ${formatNumber(s.to)}${s.setting === 'BatchLinger' ? ' ms' : ''}`,
  },
  {
    label: 'Outcome',
    definition: 'A trial is kept or reverted. The tuner backs off if failures or a lack of memory follow a change.',
    value: s => s.outcome,
    cell: s => <Badge tone={s.outcome === 'kept' ? 'good' : 'neutral'}>{formatCode(s.outcome)}</Badge>,
  },
  number('Before', s => s.before_per_s, 'Records per second before the change.'),
  number('After', s => s.after_per_s, 'Records per second after the change.'),
];

export function TuningSteps({ steps }: { steps: Step[] }): VNode {
  const empty = (
    <Empty title="The auto-tuner hasn't changed anything">
      With <code>Pipeline__Advisor__AutoTune=true</code>, a processor that is behind tries other batch settings and
      keeps those that are faster.
    </Empty>
  );
  return <Table title="Auto-tuning" columns={STEPS} rows={steps} empty={empty} />;
}
