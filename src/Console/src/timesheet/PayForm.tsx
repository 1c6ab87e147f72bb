import type { VNode } from 'preact';
import { canManage } from '../api/identity';
import { t } from '../i18n/messages';
import { UNITS, type Unit } from '../pay/wording';
import { currentUrl, navigate, pageUrl, param } from '../shell/location';
import { NumberInput } from '../ui/NumberInput';
import { toOptions } from '../ui/options';
import './timesheet.css';

const RATE_MAX = 1e9;

/** The rate lives only in the URL. */
export function selectedPay(): { rate?: number; pay_by: Unit } {
  const [rate, unit] = [Number(param('rate')), param('pay_by') ?? ''];
  return {
    rate: rate >= 0 && rate <= RATE_MAX ? rate : undefined,
    pay_by: Object.hasOwn(UNITS, unit) ? (unit as Unit) : 'hour',
  };
}

export function PayForm(): VNode {
  const apply = (params: Partial<Record<'rate' | 'pay_by', string>>): void =>
    navigate(currentUrl(params), { replace: true });
  const { rate, pay_by } = selectedPay();
  return (
    <div class="row pay-form">
      {/* biome-ignore lint/a11y/noLabelWithoutControl: NumberInput is the control. */}
      <label class="row">
        {t('pay::Rate')}
        <NumberInput
          name="rate"
          min={0}
          max={RATE_MAX}
          value={rate}
          onChange={typed => apply({ rate: `${typed ?? ''}` })}
        />
      </label>
      <select
        name="pay_by"
        aria-label={t('Pay by')}
        value={pay_by}
        onChange={event => apply({ pay_by: event.currentTarget.value })}
      >
        {toOptions(Object.entries(UNITS).map(([value, { label }]) => [value, label]))}
      </select>
      {canManage('pay') && (
        <span class="muted">
          {t('An estimate for everyone shown.')} <a href={pageUrl('pay')}>{t('Use stored rates')}</a>
        </span>
      )}
    </div>
  );
}
