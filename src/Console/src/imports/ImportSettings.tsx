import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { me } from '../api/identity';
import { t } from '../i18n/messages';
import { timeZone } from '../shell/selection';
import { Card } from '../ui/Card';
import { Field } from '../ui/Form';
import { toOptions } from '../ui/options';
import { listTimeZones } from '../ui/timeZones';
import { CHOICES, FIELDS, OPTIONS, type Settings } from './settings';
import type { Sheet } from './usePreview';
import { reword } from './wording';

/** The value of the option that sends no parameter. */
const AUTOMATIC = ' ';

interface ImportSettingsProps {
  /** Undefined if the file isn't a table, or can't be read. */
  sheet?: Sheet;
  isWorkbook: boolean;
  /** The setting that the API asks for. */
  missing?: string;
  /** The API's errors and warnings, before rewording. The settings that they mention are shown at once. */
  advice: string[];
  settings: Settings;
  onChange: (settings: Settings) => void;
}

/** Names such as month are ordinary words too, so only the API's ways to name a parameter count. */
function mentions(messages: string, name: string): boolean {
  return [...messages.matchAll(/\b(\w+)(?:=| must )|\b(?:parameter|set) (\w+)/gi)].some(match => match.includes(name));
}

export function ImportSettings({
  sheet,
  isWorkbook,
  missing,
  advice,
  settings,
  onChange,
}: ImportSettingsProps): VNode | null {
  const [showsAll, setShowsAll] = useState(false);
  const defaults = sheet?.columns?.filter(({ column, read_as }) => column === null && read_as !== 'start') ?? [];
  const messages = [...advice, ...defaults.map(({ how }) => how)].join('\n');
  const isShown = (name: string): boolean =>
    name === 'sheet'
      ? isWorkbook
      : name === 'encoding'
        ? showsAll && !isWorkbook
        : !!sheet &&
          (showsAll ||
            name in settings ||
            name === 'date_order' ||
            name === 'time_zone' ||
            (name === 'labels_only' && !!sheet.columns?.some(({ read_as }) => read_as?.endsWith(', label'))) ||
            name === missing ||
            mentions(messages, name));

  function control(name: string): VNode {
    const set = (value?: string): void => onChange({ ...settings, [name]: value });
    const choices = choicesOf(name);
    return choices ? (
      <select
        aria-invalid={name === missing}
        value={settings[name] ?? AUTOMATIC}
        onChange={({ currentTarget: { value } }) => set(value === AUTOMATIC ? undefined : value)}
      >
        {toOptions(Object.entries(choices))}
      </select>
    ) : (
      <input
        aria-invalid={name === missing}
        placeholder={
          { month: 'YYYY-MM', sheet: t('One or more, with commas'), header_row: t('Number, or 0 for none') }[name]
        }
        defaultValue={settings[name]}
        onChange={e => set(e.currentTarget.value.trim() || undefined)}
      />
    );
  }

  function choicesOf(name: string): Record<string, string> | undefined {
    if (name !== 'time_zone') return CHOICES[name] && { [AUTOMATIC]: t('Automatic'), ...CHOICES[name] };
    const zones = ['UTC', timeZone(), settings[name] ?? 'UTC', ...listTimeZones()];
    return {
      [AUTOMATIC]: me.time_zone ? t("The team's") : t('Not set'),
      ...Object.fromEntries(zones.map(zone => [zone, zone.replaceAll('_', ' ')])),
    };
  }

  if (!sheet && !isWorkbook) return null;
  return (
    <Card
      title={t('Settings')}
      actions={
        sheet && (
          <button type="button" class="quiet" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? t('Fewer settings') : t('All settings')}
          </button>
        )
      }
    >
      <div class="properties import-settings">
        {Object.entries(OPTIONS).map(
          ([name, label]) =>
            isShown(name) && (
              <Field key={name} label={label}>
                {control(name)}
              </Field>
            ),
        )}
      </div>
      {defaults.map(({ read_as, how }) => (
        <p key={read_as} class="muted small">
          {t('{field}: {reading}.', { field: FIELDS[read_as ?? ''] ?? '', reading: reword(how) })}
        </p>
      ))}
    </Card>
  );
}
