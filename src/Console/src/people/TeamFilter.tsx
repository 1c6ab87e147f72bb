import type { VNode } from 'preact';
import { me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { param, setParams } from '../shell/location';
import { toOptions } from '../ui/options';

export function useTeams(): string[] {
  const isServed = me.requires_key || me.operations_api;
  const input = isServed ? { query: { project_id: me.project_id ?? undefined } } : null;
  return useQuery('/api/v1/team/teams', input).data?.teams ?? [];
}

/** It appears once somebody has a team. */
export function TeamFilter(): VNode | null {
  const selected = param('team');
  const teams = new Set([...useTeams(), ...(selected ? [selected] : [])]);
  if (teams.size === 0) return null;
  return (
    <select aria-label={t('Team')} value={selected ?? ''} onChange={e => setParams({ team: e.currentTarget.value })}>
      <option value="">{t('All teams')}</option>
      {toOptions(teams)}
    </select>
  );
}
