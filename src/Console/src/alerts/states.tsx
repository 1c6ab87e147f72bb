import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Badge, type Tone } from '../ui/Messages';

export type Schedule = Schema<'ScheduleResponse'>;

export const SCHEDULES = '/api/v1/schedules';
export const SCHEDULE = '/api/v1/schedules/{name}';

const STATES: Record<Schedule['state'], [label: string, tone: Tone]> = {
  new: [t('Not run yet'), 'neutral'],
  no_data: [t('No data'), 'neutral'],
  ok: [t('OK'), 'good'],
  firing: [t('Firing'), 'bad'],
  failing: [t("Can't check"), 'warn'],
};

export function stateName(state: Schedule['state']): string {
  return STATES[state][0];
}

export function StateBadge({ state }: { state: Schedule['state'] }): VNode {
  return <Badge tone={STATES[state][1]}>{stateName(state)}</Badge>;
}

/** Empty for the group of all events. */
export function groupName({ group, user_id, project_id }: Schema<'Subject'>): string {
  return [group, user_id, project_id].filter(part => part != null).join(' · ');
}
