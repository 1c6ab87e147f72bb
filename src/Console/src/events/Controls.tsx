import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { setParams } from '../shell/location';
import { compareText } from '../ui/format';
import { FilterDialog } from './FilterDialog';
import { FilterLinks } from './FilterLinks';
import { describeFilters, type Filter, withFilter, writeFilters } from './filters';
import { ATTRIBUTES } from './groups';
import { keyOptions, Select } from './Select';
import { availableBuckets, bucketParams, COUNTS, GROUP_PARAMS, groupParams, STATISTICS, type View } from './view';

export function Controls({ view, fields }: { view: View; fields: Schema<'SeenField'>[] }): VNode {
  const { field, groups, filters, share } = view;
  const [editing, setEditing] = useState<'filter' | 'share'>();
  const numbers = fieldKeys(fields.filter(({ kind }) => kind === 'number'));
  const keys = [...fieldKeys(fields), ...ATTRIBUTES.keys()];
  const slots = [...groups, ''].slice(0, GROUP_PARAMS.length);

  function apply(filter: Filter): void {
    if (editing === 'share') setParams({ statistic: 'share', share: writeFilters([filter]) });
    else setParams({ filter: writeFilters(withFilter(filters, filter)) });
  }

  return (
    <>
      <div class="row">
        <Select
          label={t('Field')}
          value={field ?? ''}
          options={[['', t('Count only')], ...keyOptions(numbers, field)]}
          onChange={key => setParams({ field: key, statistic: view.statistic in COUNTS ? null : view.statistic })}
        />
        <Select
          label={t('Statistic')}
          value={view.statistic}
          options={Object.entries(field ? STATISTICS : COUNTS)}
          onChange={statistic => (statistic === 'share' ? setEditing('share') : setParams({ statistic }))}
        />
        {view.distinct && (
          <Select
            label={t('Values of')}
            value={view.distinct}
            options={keyOptions(keys, view.distinct)}
            onChange={distinct => setParams({ distinct })}
          />
        )}
        <Select
          label={t('Interval')}
          value={view.bucket}
          options={Object.entries(availableBuckets())}
          onChange={bucket => setParams(bucketParams(bucket))}
        />
        {slots.map((group, i) => (
          <Select
            key={GROUP_PARAMS[i]}
            label={i === 0 ? t('Group by') : t('Then by')}
            value={group}
            options={[
              ['', t('None')],
              ...keyOptions(keys, group).filter(([key]) => key === group || !groups.includes(key)),
            ]}
            onChange={key => setParams(groupParams(slots.with(i, key).filter(Boolean)))}
          />
        ))}
      </div>
      <div class="row">
        {share.length > 0 && (
          <button type="button" onClick={() => setEditing('share')}>
            <bdi>{t('Share with {filter}', { filter: describeFilters(share).join(', ') })}</bdi>
          </button>
        )}
        <FilterLinks filters={filters} />
        <button type="button" onClick={() => setEditing('filter')}>
          {t('Add a filter')}
        </button>
      </div>
      {editing && (
        <FilterDialog
          title={editing === 'share' ? t('Show the share of the events that match') : t('Add a filter')}
          keys={keys.filter(key => key !== 'user_id' && key !== 'project_id')}
          numbers={numbers}
          addsValues={editing === 'filter'}
          onSubmit={apply}
          onClose={() => setEditing(undefined)}
        />
      )}
    </>
  );
}

function fieldKeys(fields: Schema<'SeenField'>[]): string[] {
  return fields.map(({ name }) => `data.${name}`).sort(compareText);
}
