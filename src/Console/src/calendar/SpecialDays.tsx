import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { Card } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { ActionButton, Field, Form } from '../ui/Form';
import { addDays, formatDate, localDate } from '../ui/format';
import { Badge, Empty } from '../ui/Messages';
import type { CalendarProps } from './props';

type Entry = Schema<'SpecialDays'>;

/** Entries that ended longer ago are collapsed. */
const RECENT_DAYS = 28;
const DATE_LIMITS = { min: '2000-01-01', max: '2999-12-31' };

export function SpecialDays({ calendar, save }: CalendarProps): VNode {
  const [edited, setEdited] = useState<Partial<Entry>>();
  const close = (): void => setEdited(undefined);
  const recentFrom = addDays(localDate(Date.now()), -RECENT_DAYS);
  const earlier = calendar.special_days.filter(entry => entry.to < recentFrom);
  const current = calendar.special_days.slice(earlier.length);

  /** Entries don't overlap, so the first day identifies one. */
  const replace = (from: string | undefined, ...added: Entry[]): Promise<void> =>
    save(({ special_days }) => ({ special_days: [...special_days.filter(entry => entry.from !== from), ...added] }));

  async function submit({ from = '', to, kind, name }: Record<string, string>): Promise<void> {
    await replace(edited?.from, { from, to: to || from, is_working: kind === 'working', name: name?.trim() || null });
    close();
  }

  const list = (entries: Entry[]): VNode => (
    <ul class="special-days">
      {entries.map(entry => (
        <li key={entry.from} class="row spread">
          <div>
            <p class="strong">{formatDates(entry)}</p>
            <p class="muted">
              <Badge tone={entry.is_working ? 'accent' : 'neutral'}>{formatLength(entry)}</Badge> {entry.name}
            </p>
          </div>
          <div class="row">
            <button
              type="button"
              aria-label={t('Edit {name}', { name: formatDates(entry) })}
              onClick={() => setEdited(entry)}
            >
              {t('Edit')}
            </button>
            <ActionButton label={t('Remove {name}', { name: formatDates(entry) })} onClick={() => replace(entry.from)}>
              {t('Remove')}
            </ActionButton>
          </div>
        </li>
      ))}
    </ul>
  );

  const add = (
    <button type="button" class="primary" onClick={() => setEdited({})}>
      {t('Add days')}
    </button>
  );
  return (
    <Card
      title={t('Days off and extra working days')}
      subtitle={t("They apply to the whole team, and don't change pay.")}
      actions={add}
    >
      {current.length > 0 ? (
        list(current)
      ) : (
        <Empty title={t('No days off are planned')}>
          {t('Add coming and recent holidays, so that forecasts skip them and they raise no alarm.')}
        </Empty>
      )}
      {earlier.length > 0 && (
        <details>
          <summary>{t('{n, plural, one {# earlier entry} other {# earlier entries}}', { n: earlier.length })}</summary>
          {list(earlier.toReversed())}
        </details>
      )}
      {edited && (
        <Dialog title={edited.from ? t('Edit days') : t('Add days')} onClose={close}>
          <Form submitLabel={t('Save')} onSubmit={submit} onCancel={close}>
            <EntryFields {...edited} />
          </Form>
        </Dialog>
      )}
    </Card>
  );
}

function EntryFields({ from, to, is_working, name }: Partial<Entry>): VNode {
  return (
    <>
      <Field label={t('Kind')}>
        <select name="kind">
          <option value="off">{t('Days off')}</option>
          <option value="working" selected={is_working}>
            {t('Extra working days')}
          </option>
        </select>
      </Field>
      <Field label={t('First day')}>
        <input name="from" type="date" {...DATE_LIMITS} defaultValue={from} required />
      </Field>
      <Field label={t('Last day')} hint={t('Leave it empty for a single day.')}>
        <input name="to" type="date" {...DATE_LIMITS} defaultValue={to === from ? '' : to} />
      </Field>
      <Field label={t('Name')} hint={t('Optional, such as New Year.')}>
        <input name="name" maxLength={100} defaultValue={name ?? ''} />
      </Field>
    </>
  );
}

function formatDates({ from, to }: Entry): string {
  return [...new Set([from, to])].map(date => formatDate(date, { weekday: 'short', year: 'numeric' })).join(' – ');
}

function formatLength({ from, to, is_working }: Entry): string {
  const days = (Date.parse(to) - Date.parse(from)) / 86_400_000 + 1;
  return is_working
    ? t('{days, plural, one {# extra working day} other {# extra working days}}', { days })
    : t('{days, plural, one {# day} other {# days}} off', { days });
}
