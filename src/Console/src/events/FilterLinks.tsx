import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { currentUrl } from '../shell/location';
import { Icon } from '../ui/Icon';
import { describeFilter, type Filter, filterText, writeFilters } from './filters';

/** The filters of the URL, each as a link that removes it. */
export function FilterLinks({ filters }: { filters: Filter[] }): VNode {
  return (
    <>
      {filters.map(filter => (
        <a
          key={filterText(filter)}
          class="button"
          href={currentUrl({ filter: writeFilters(filters.filter(other => other !== filter)) })}
        >
          <span class="visually-hidden">{t('Remove')}</span>
          <bdi>{describeFilter(filter)}</bdi>
          <Icon name="close" />
        </a>
      ))}
    </>
  );
}
