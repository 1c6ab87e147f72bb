// The fields that choose the days of stored events.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../../i18n/messages';
import { param } from '../../shell/location';
import { timeZone } from '../../shell/selection';
import { Field } from '../../ui/Form';
import { formatDate, localDate, sentences } from '../../ui/format';
import { NumberInput } from '../../ui/NumberInput';
import { toOptions } from '../../ui/options';
import type { Algorithm } from '../engine';
import { coveredDays } from './coveredDays';
import { acceptsMissingValues } from './parameters';

const DAYS_MAX = 3650;

const BUCKETS = { day: t('By day'), week: t('By week'), month: t('By month'), hour: t('By hour') };

const UNFINISHED: Record<string, string> = {
  day: t("Today isn't over, so it is left out."),
  week: t("This week isn't over, so it is left out."),
  month: t("This month isn't over, so it is left out."),
  hour: t("This hour isn't over, so it is left out."),
};

/** A link from a chart can choose the days. */
export const initialDays = (): number => Math.min(Math.max(Math.round(Number(param('days'))) || 60, 1), DAYS_MAX);

export function WindowFields({ isSeries, onDays }: { isSeries: boolean; onDays?: (days: number) => void }): VNode {
  const [days, setDays] = useState<number | undefined>(initialDays);
  const [bucket, setBucket] = useState(Object.keys(BUCKETS).find(key => key === param('bucket')) ?? 'day');
  const [first, last] = coveredDays(localDate(Date.now()), days ?? 1, isSeries ? bucket : undefined).map(day =>
    formatDate(day),
  );
  const hint = sentences(
    t('Covers {first} to {last}.', { first: `${first}`, last: `${last}` }),
    isSeries && UNFINISHED[bucket],
    isSeries && t('The time before the first event is left out too.'),
  );

  function change(value?: number): void {
    setDays(value);
    if (value) onDays?.(value);
  }

  return (
    <>
      <Field label={t('Days to look back')} hint={days && hint}>
        <NumberInput name="days" isInteger min={1} max={DAYS_MAX} value={days} required onChange={change} />
      </Field>
      {isSeries && (
        <Field label={t('series::Interval')}>
          <select name="bucket" value={bucket} onChange={event => setBucket(event.currentTarget.value)}>
            {toOptions(Object.entries(BUCKETS))}
          </select>
        </Field>
      )}
    </>
  );
}

export function readWindow(form: Record<string, string>, algorithm: Algorithm): Record<string, unknown> {
  return {
    days: Number(form.days),
    bucket: form.bucket,
    tz: timeZone(),
    // A forecast has dates only if the gaps keep their positions.
    skip_empty: !acceptsMissingValues(algorithm),
  };
}
