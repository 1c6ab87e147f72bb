import type { TargetedEvent, VNode } from 'preact';
import { canManage } from '../api/identity';
import { t } from '../i18n/messages';
import { UNITS, type Unit } from '../pay/wording';
import { currentUrl, navigate, pageUrl, param } from '../shell/location';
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
  function apply({ currentTarget: field }: TargetedEvent<HTMLInputElement | HTMLSelectElement>): void {
    if (field.value) field.reportValidity();
    navigate(currentUrl({ [field.name]: field.value }), { replace: true });
  }

  return (
    <div class="row pay-form">
      <label class="row">
        {t('pay::Rate')}
        <input
          name="rate"
          type="number"
          min={0}
          max={RATE_MAX}
          step="any"
          value={param('rate') ?? ''}
          onInput={apply}
        />
      </label>
      <select name="pay_by" aria-label={t('Pay by')} value={selectedPay().pay_by} onChange={apply}>
        {Object.entries(UNITS).map(([value, { label }]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      {canManage('pay') && (
        <span class="muted">
          {t('An estimate for everyone shown.')} <a href={pageUrl('pay')}>{t('Use stored rates')}</a>
        </span>
      )}
    </div>
  );
}
