import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { pageUrl } from '../shell/location';
import { rangeParams } from '../shell/selection';
import { addDays, formatLatest, localDate, projectName } from '../ui/format';
import { type Column, Table } from '../ui/Table';

export type Project = Schema<'KnownProject'>;

/** The length of the pages' default period. */
const PERIOD_DAYS = 30;

const COLUMNS: Column<Project>[] = [
  {
    label: t('Project'),
    value: projectName,
    cell: p => (
      <a href={workUrl([p])}>
        <bdi>{projectName(p)}</bdi>
      </a>
    ),
  },
  { label: t('Project id'), isDownloadOnly: true, value: p => p.project_id },
  { label: t('count::People'), isDownloadOnly: true, value: p => p.users },
  {
    label: t('Latest work'),
    isNumber: true,
    value: p => p.last_activity,
    cell: p => formatLatest(p.last_activity, p.last_activity_time_unknown),
  },
];

export function LatestWork({ projects }: { projects: Project[] }): VNode {
  return <Table title={t('Latest work by project')} columns={COLUMNS} rows={projects} pageSize={5} empty={null} />;
}

export function byLatestWork(a: Project, b: Project): number {
  return (b.last_activity ?? '').localeCompare(a.last_activity ?? '');
}

/**
 * The page of the only project, or else the list. Imported history can be old, so the period includes the latest work.
 * The projects must be sorted with `byLatestWork`.
 */
export function workUrl([latest, other]: Project[]): string {
  const day = localDate(latest?.last_activity ?? Date.now());
  const isRecent = addDays(day, PERIOD_DAYS) > localDate(Date.now());
  const period = isRecent ? { period: null, from: null, to: null } : rangeParams(addDays(day, 1 - PERIOD_DAYS), day);
  return pageUrl('projects', { project: other ? null : latest?.project_id, ...period });
}
