// The search for a person, shared by the People and Timesheet pages. Its text lives in the URL.
import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { currentUrl, navigate, param } from '../shell/location';
import { Empty } from '../ui/Messages';

export function PersonSearch(): VNode {
  return (
    <input
      type="search"
      size={14}
      aria-label={t('Find a person')}
      placeholder={t('Find a person')}
      value={param('name') ?? ''}
      onInput={e => navigate(currentUrl({ name: e.currentTarget.value }), { replace: true })}
    />
  );
}

/** Matches part of a name or id, ignoring case and accents. */
export function matchingPeople<Person extends { user_id: string; user_name?: string | null }>(
  people: Person[],
): Person[] {
  const fold = (text: string): string => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
  const search = fold(param('name')?.trim() ?? '');
  return search ? people.filter(p => fold(`${p.user_name ?? ''}\n${p.user_id}`).includes(search)) : people;
}

export function NoPeople({ isSearch }: { isSearch: boolean }): VNode {
  return isSearch ? (
    <Empty title={t('Nobody with this name worked in this period')}>
      {t('Check the spelling, or choose another period.')}
    </Empty>
  ) : (
    <Empty title={t('No work in this period')}>
      {t('Choose another period or project. Work appears here once a tool sends its events or a file is imported.')}
    </Empty>
  );
}
