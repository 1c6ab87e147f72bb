import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { formatNumber } from '../ui/format';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { causeName } from './causes';
import type { Project } from './LatestWork';

type Quality = Schema<'QualityResponse'>;

interface Problem {
  what: string;
  cause: string;
  count: number;
}

const PROBLEMS: Column<Problem>[] = [
  { label: t('Problem'), value: p => p.what },
  { label: t('Cause'), wraps: true, value: p => p.cause },
  {
    label: t('Count'),
    definition: t(
      'Events or requests. An event with an unknown word is stored, but metrics that need the word leave ' + 'it out.',
    ),
    isNumber: true,
    isAnswer: true,
    value: p => p.count,
  },
];

/** Pipeline doesn't record who sent an event, so this shows all senders together. */
export function EventProblems({ quality, projects }: { quality: Quality; projects: Project[] }): VNode | null {
  const rows = listProblems(quality, id => projects.find(p => p.project_id === id)?.project_name ?? id);
  if (rows.length === 0) return null;
  return (
    <Table
      title={t('Problems')}
      subtitle={t('In the last 7 days. Rejected rows of files are on the timesheet.')}
      columns={PROBLEMS}
      rows={rows}
      pageSize={10}
      empty={null}
    />
  );
}

/** It leaves out the share of late events, because all imported work is late. */
export function EventCounts({ received, duplicates }: Quality): VNode {
  return (
    <details class="source-details">
      <summary>{t('Events in the last 7 days')}</summary>
      <Stats>
        <Stat label={t('Stored')} metric="received" value={formatNumber(received)} />
        <Stat label={t('Sent twice')} metric="duplicates" value={formatNumber(duplicates)} />
      </Stats>
    </details>
  );
}

function listProblems(quality: Quality, nameOf: (projectId: string) => string): Problem[] {
  const byCause = (what: string, counts?: Record<string, number> | null): Problem[] =>
    Object.entries(counts ?? {}).map(([code, count]) => ({ what, cause: causeName(code), count }));
  return [
    ...byCause(t('Event rejected'), quality.rejected),
    ...byCause(t('Request rejected'), quality.refused_batches),
    ...byCause(t('Dead letter'), quality.dead_letters),
    ...(quality.client_dropped
      ? [{ what: t('Event dropped'), cause: t("Its sender couldn't deliver it"), count: quality.client_dropped }]
      : []),
    ...quality.unknown_words.map(({ project_id, field, word, events }) => ({
      what: t('Unknown word'),
      cause: t('“{word}” as {field} in {project}', { word, field, project: nameOf(project_id) }),
      count: events,
    })),
  ];
}
