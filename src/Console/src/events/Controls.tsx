import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { setParams } from '../shell/location';
import { Field } from '../ui/Form';
import { compareText } from '../ui/format';
import { Icon } from '../ui/Icon';
import { ATTRIBUTES, keyName } from './groups';
import { BUCKETS, filterUrl, GROUP_PARAMS, groupParams, STATISTICS, type View } from './view';

type Option = [value: string, label: string];

export function Controls({ view, fields }: { view: View; fields: Schema<'SeenField'>[] }): VNode {
  const { field, groups } = view;
  const numbers = fieldKeys(fields.filter(({ kind }) => kind === 'number'));
  const keys = [...fieldKeys(fields), ...ATTRIBUTES.keys()];
  const slots = [...groups, ''].slice(0, GROUP_PARAMS.length);
  return (
    <>
      <div class="row">
        <Select
          label={t('Field')}
          value={field ?? ''}
          options={[['', t('Count only')], ...keyOptions(numbers, field)]}
          onChange={key => setParams({ field: key })}
        />
        {field && (
          <Select
            label={t('Statistic')}
            value={view.statistic}
            options={Object.entries(STATISTICS)}
            onChange={statistic => setParams({ statistic })}
          />
        )}
        <Select
          label={t('Interval')}
          value={view.bucket}
          options={Object.entries(BUCKETS)}
          onChange={bucket => setParams({ bucket })}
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
      {Object.keys(view.filters).length > 0 && (
        <div class="row">
          {Object.entries(view.filters).map(([key, value]) => (
            <a key={key} class="button" href={filterUrl(view, key)}>
              <span class="visually-hidden">{t('Remove')}</span>
              <bdi>{`${keyName(key)} = ${value}`}</bdi>
              <Icon name="close" />
            </a>
          ))}
        </div>
      )}
    </>
  );
}

function fieldKeys(fields: Schema<'SeenField'>[]): string[] {
  return fields.map(({ name }) => `data.${name}`).sort(compareText);
}

/** The selected key stays in the list, even if no event of this period has it. */
function keyOptions(keys: string[], selected?: string): Option[] {
  return [...new Set(keys.concat(selected || []))].map(key => [key, keyName(key)]);
}

interface SelectProps {
  label: string;
  value: string;
  options: Option[];
  onChange: (value: string) => void;
}

function Select({ label, value, options, onChange }: SelectProps): VNode {
  return (
    <Field label={label}>
      <select value={value} onChange={e => onChange(e.currentTarget.value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </Field>
  );
}
