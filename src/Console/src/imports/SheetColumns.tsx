import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Card } from '../ui/Card';
import { sentences } from '../ui/format';
import { toOptions } from '../ui/options';
import { columnsOf, FIELDS, isList, type Settings } from './settings';
import type { Sheet } from './usePreview';
import { reword } from './wording';

interface SheetColumnsProps {
  sheet: Sheet;
  /** The setting that the API asks for. */
  missing?: string;
  settings: Settings;
  onChange: (settings: Settings) => void;
  onReset?: () => void;
}

const OBVIOUS = /^(text|not used|not read yet|empty)/;

/** The first rows of a table, with a picker above each column. On a phone, `order` groups the cells by column. */
export function SheetColumns({ sheet, missing, settings, onChange, onReset }: SheetColumnsProps): VNode {
  const { header, sample } = sheet;
  const detectedId = useRef<string | undefined>(undefined);
  const columns = header.map((name, index) => {
    // A column whose name is missing, repeated or shortened can only be chosen by its number.
    const isNamed = name && header.indexOf(name) === header.lastIndexOf(name) && !name.endsWith('…');
    const id = isNamed ? name : `${index + 1}`;
    const occurrence = header.slice(0, index).filter(other => other === name).length;
    const report = sheet.columns?.filter(({ column }) => column === name)[occurrence];
    // A list has commas between its columns.
    const idIn = (field: string): string => (isList(field) && id.includes(',') ? `${index + 1}` : id);
    const chosen = Object.keys(FIELDS).filter(
      field =>
        settings[field] === id ||
        columnsOf(field, settings).some(one => one === id || (one === `${index + 1}` && !header.includes(one))),
    );
    const detected = report?.read_as?.split(', ').filter(field => !(field in settings) && field !== missing) ?? [];
    if (detected.includes('id')) detectedId.current = id;
    const how = report && !OBVIOUS.test(report.how) && reword(report.how);
    const label = isNamed ? name : t('{name} (column {id})', { name, id });
    return { idIn, label, fields: [...chosen, ...detected], how };
  });

  // In a sheet with one column per day, one setting says what all those columns hold.
  const isDay = (field = ''): boolean =>
    ['duration', 'count'].includes(field) &&
    !settings[field] &&
    columns.filter(({ fields }) => fields[0] === field).length > 1;

  function pick({ idIn, fields }: (typeof columns)[number], field: string): void {
    // A detected column of hours isn't in the settings, but stays in use beside a second one.
    const used = (name: string): string[] =>
      name === 'duration' && !isDay(name)
        ? columns.filter(column => column.fields.includes(name)).map(column => column.idIn(name))
        : columnsOf(name, settings);
    const others = (name: string): string[] => (isList(name) ? used(name).filter(id => id !== idIn(name)) : []);
    const next: Settings = {
      ...settings,
      ...Object.fromEntries(fields.map(old => [old, others(old).join()])),
      ...(field && { [field]: [...others(field), idIn(field)].join() }),
    };
    // Naming a detected id column can give its rows other keys, and they would count again.
    if (next.id === detectedId.current) delete next.id;
    onChange(next);
  }

  return (
    <Card
      title={t('First rows')}
      subtitle={sentences(
        onReset
          ? t("Settings are remembered from the team's last file with these columns.")
          : t('Check what each column is used as.'),
        columns.filter(({ fields }) => fields.includes('duration')).length > 1 &&
          !!settings.duration &&
          t('The columns of time worked add up.'),
      )}
      actions={
        onReset && (
          <button type="button" class="quiet" onClick={onReset}>
            {t('Reset')}
          </button>
        )
      }
    >
      <div class="table-scroll sheet">
        <table aria-label={t('First rows')}>
          <thead>
            <tr>
              {columns.map((column, index) => (
                <th key={index} scope="col" style={{ order: index }}>
                  <select
                    aria-label={t('Use {column} as', { column: column.label })}
                    class={column.fields[0] && 'used'}
                    disabled={isDay(column.fields[0])}
                    value={column.fields[0] ?? ''}
                    onChange={event => pick(column, event.currentTarget.value)}
                  >
                    <option value="">{t('Not used')}</option>
                    {toOptions(Object.entries(FIELDS))}
                  </select>
                  <bdi>{column.label}</bdi>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {sample?.map((cells, row) => (
              <tr key={row}>
                {columns.map(({ fields }, index) => (
                  <td key={index} style={{ order: index }} class={fields[0] ? undefined : 'muted'}>
                    <bdi>{cells[index]}</bdi>
                  </td>
                ))}
              </tr>
            ))}
            {columns.some(({ how }) => how) && (
              <tr class="muted small">
                {columns.map(({ how }, index) => (
                  <td key={index} style={{ order: index }}>
                    {how && t('First value: {reading}', { reading: how })}
                  </td>
                ))}
              </tr>
            )}
          </tbody>
        </table>
      </div>
    </Card>
  );
}
