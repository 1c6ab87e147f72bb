import type { Schema } from '../api/client';
import { type Query, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { selectedProject, selectedWindow } from '../shell/selection';

export type Report = Schema<'EfficiencyReport'>;
export type Group = Schema<'EfficiencyGroup'>;
export type Values = Schema<'EfficiencyValues'>;

/** The API's limit on the length of a series. */
const DAYS_MAX = 1000;

type Filter = Partial<Record<'user_id' | 'tool' | 'annotation_type' | 'group_by', string>>;

/** The report of the selected project and period. With a null filter, nothing is loaded. */
export function useReport(filter: Filter | null): Query<Report> {
  const selected = selectedWindow();
  const isLong = Date.parse(selected.to ?? '') - Date.parse(selected.from ?? '') >= DAYS_MAX * 86_400_000;
  const query = { ...selected, ...filter, project_id: selectedProject(), bucket: isLong ? undefined : 'day' };
  return useQuery('/api/v1/stats/efficiency', filter && { query });
}

export function describeOmitted({ groups_omitted: count }: Report): string | false {
  return count > 0 && t('Not listed: {count, number} more with little activity. The totals include them.', { count });
}
