import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { timeZone } from '../shell/selection';
import { Card } from '../ui/Card';
import { Field } from '../ui/Form';
import { formatCode } from '../ui/format';

/** Query parameters of a table import. The API detects those that are missing. */
export type Settings = Record<string, string | undefined>;

type Option = [value: string, label: string];

const COLUMN_FIELDS =
  `user_id project_id timestamp duration count task_id status reviewer annotation_type start start_date
  time_of_day break break_start break_end hours_type user_name project_name id submission_id skipped`.split(/\s+/);
const FORMATS = ['time_zone', 'date_order', 'duration_unit', 'decimal_sign'];
const TEXTS = [
  'default_project_id',
  'default_user_id',
  'default_task_id',
  'default_count',
  'default_status',
  'sheet',
  'source',
];

/** The settings that are shown at first. */
const COMMON = ['time_zone', 'date_order', 'user_id', 'project_id', 'duration', 'default_project_id'];

const LABELS: Record<string, string> = {
  user_id: 'Person',
  user_name: "Person's name",
  project_id: 'Project',
  task_id: 'Task',
  id: 'Row id',
  timestamp: 'Date',
  time_of_day: 'End time',
  count: 'Objects',
  default_project_id: 'Project for all rows',
  default_user_id: 'Person for all rows',
  default_task_id: 'Task for all rows',
  default_count: 'Objects in each row',
  default_status: 'Status for all rows',
};

const CHOICES: Record<string, Record<string, string>> = {
  date_order: { dmy: 'Day first', mdy: 'Month first', ymd: 'Year first' },
  duration_unit: { h: 'Hours', min: 'Minutes', s: 'Seconds', ms: 'Milliseconds' },
  decimal_sign: { point: 'Point (1.5)', comma: 'Comma (1,5)' },
};

/** The value of the option that sends no parameter. An empty value means that the table has no such column. */
const AUTOMATIC = ' ';

export function settingLabel(name: string): string {
  return LABELS[name] ?? formatCode(name);
}

interface TableSettingsProps {
  header: string[];
  report?: Schema<'ImportReport'>;
  /** The setting that the API asks for. */
  missing?: string;
  settings: Settings;
  onChange: (settings: Settings) => void;
}

export function TableSettings({ header, report, missing, settings, onChange }: TableSettingsProps): VNode {
  const [showsAll, setShowsAll] = useState(false);
  const isShown = (name: string): boolean =>
    showsAll ||
    name in settings ||
    [...COMMON, missing, `default_${missing}`].includes(name) ||
    (name === 'sheet' && !!report?.format?.includes('XLSX'));

  function control(name: string): VNode {
    const set = (value?: string): void => onChange({ ...settings, [name]: value });
    if (TEXTS.includes(name))
      return <input defaultValue={settings[name]} onChange={e => set(e.currentTarget.value.trim() || undefined)} />;
    const detected = report?.columns?.find(c => c.read_as?.split(', ').includes(name))?.column;
    const automatic =
      name === 'time_zone' ? 'UTC' : detected && !settings[name] ? `Automatic: ${detected}` : 'Automatic';
    return (
      <select
        aria-invalid={name === missing}
        value={settings[name] ?? AUTOMATIC}
        onChange={({ currentTarget: { value } }) => set(value === AUTOMATIC ? undefined : value)}
      >
        {[[AUTOMATIC, automatic], ...optionsOf(name, header)].map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    );
  }

  return (
    <Card
      title="Settings"
      subtitle="When you import this table again, use the same settings."
      actions={
        <button type="button" class="quiet" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Fewer settings' : 'All settings'}
        </button>
      }
    >
      <div class="properties import-settings">
        {[...FORMATS, ...COLUMN_FIELDS, ...TEXTS].filter(isShown).map(name => (
          // The API's messages call a setting by the name of its parameter.
          <Field key={name} label={settingLabel(name)} hint={(showsAll || missing) && name}>
            {control(name)}
          </Field>
        ))}
      </div>
    </Card>
  );
}

function optionsOf(name: string, header: string[]): Option[] {
  if (name === 'time_zone')
    return [...new Set([timeZone(), ...Intl.supportedValuesOf('timeZone')])]
      .filter(zone => zone !== 'UTC')
      .map(zone => [zone, zone.replaceAll('_', ' ')]);
  if (CHOICES[name]) return Object.entries(CHOICES[name]);
  // A column whose name is missing, repeated or shortened can only be chosen by its number.
  const columns = header.map(
    (column, i): Option =>
      column && header.indexOf(column) === header.lastIndexOf(column) && !column.endsWith('…')
        ? [column, column]
        : [`${i + 1}`, `${column} (column ${i + 1})`],
  );
  return [['', 'No column'], ...columns];
}
