import { Fragment, type VNode } from 'preact';
import { t } from '../i18n/messages';
import { currentUrl } from '../shell/location';
import { Icon } from '../ui/Icon';
import { describeFilter, type Filter, filterText, groupAlternatives, writeFilters } from './filters';

/** The filters of the URL, each as a link that removes it. */
export function FilterLinks({ filters }: { filters: Filter[] }): VNode {
  return (
    <>
      {groupAlternatives(filters).flatMap(alternatives =>
        alternatives.map((filter, i) => (
          <Fragment key={filterText(filter)}>
            {i > 0 && <span class="muted">{t('filter::or')}</span>}
            <a class="button" href={currentUrl({ filter: writeFilters(filters.filter(other => other !== filter)) })}>
              <span class="visually-hidden">{t('Remove')}</span>
              <bdi>{describeFilter(filter)}</bdi>
              <Icon name="close" />
            </a>
          </Fragment>
        )),
      )}
    </>
  );
}
