import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { getDateTimeFormat, t } from '../i18n/messages';
import { timeZone } from '../shell/selection';
import { Card, Properties } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { DATE_LOCALE, formatList } from '../ui/format';
import { toOptions } from '../ui/options';
import { formatZone, listTimeZones } from '../ui/timeZones';
import type { CalendarProps } from './props';

const WEEK = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
const NO_ZONE = t("Each viewer's own");

export function WorkingWeek({ calendar: { time_zone, working_weekdays }, save }: CalendarProps): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const close = (): void => setIsOpen(false);
  const zones = new Set([time_zone ?? timeZone(), 'UTC', ...listTimeZones()]);

  async function submit(values: Record<string, string>): Promise<void> {
    const weekdays = WEEK.filter(day => values[day]);
    await save(() => ({ time_zone: values.zone || null, working_weekdays: weekdays.length > 0 ? weekdays : null }));
    close();
  }

  const change = (
    <button type="button" onClick={() => setIsOpen(true)}>
      {t('verb::Change')}
    </button>
  );
  return (
    <Card title={t('Working week')} actions={change}>
      <Properties
        entries={[
          [t('Time zone'), time_zone ? formatZone(time_zone) : NO_ZONE],
          [
            t('Working weekdays'),
            working_weekdays ? formatList(working_weekdays.map(formatWeekday)) : t("Learned from each project's work"),
          ],
        ]}
      />
      {isOpen && (
        <Dialog title={t('Working week')} onClose={close}>
          <Form submitLabel={t('Save')} onSubmit={submit} onCancel={close}>
            <Field
              label={t('Time zone')}
              hint={t('It decides where days and months start, for everyone and for pay. Without it, pay uses UTC.')}
            >
              <select name="zone">
                <option value="">{NO_ZONE}</option>
                {toOptions(
                  [...zones].map(zone => [zone, zone.replaceAll('_', ' ')]),
                  time_zone,
                )}
              </select>
            </Field>
            <fieldset class="weekdays">
              <legend class="strong">{t('Working weekdays')}</legend>
              {WEEK.map(day => (
                <label key={day}>
                  <input type="checkbox" name={day} defaultChecked={working_weekdays?.includes(day)} />{' '}
                  {formatWeekday(day)}
                </label>
              ))}
              <p class="muted small">
                {t("Forecasts expect no work on the other days. Select none to learn them from each project's work.")}
              </p>
            </fieldset>
          </Form>
        </Dialog>
      )}
    </Card>
  );
}

function formatWeekday(day: string): string {
  // 1 January 2024 was a Monday.
  const date = Date.UTC(2024, 0, 1 + WEEK.indexOf(day));
  return getDateTimeFormat(DATE_LOCALE, { weekday: 'long', timeZone: 'UTC' }).format(date);
}
