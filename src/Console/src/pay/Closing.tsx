import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { can } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { currentUrl } from '../shell/location';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { Banner, Load } from '../ui/Messages';
import { formatZone } from '../ui/timeZones';
import { needsConfirmation, Warnings } from './Warnings';
import { addMonths, formatMoney, formatMonth } from './wording';

interface ClosingProps {
  statement: Schema<'Statement'>;
  /** Null until a month is closed. */
  nextMonth: string | null;
  /** Also called after a failure, because the statement may have changed. */
  onChange: () => void;
}

/** The button that closes or reopens the month, if that is possible. */
export function Closing(props: ClosingProps): VNode | null {
  const { statement, nextMonth } = props;
  if (statement.closed_at)
    return can('keys') && addMonths(statement.month, 1) === nextMonth ? <Reopen {...props} /> : null;
  return (nextMonth ?? statement.month) === statement.month && Date.parse(statement.from) <= Date.now() ? (
    <Close {...props} />
  ) : null;
}

function Close({ statement, nextMonth, onChange }: ClosingProps): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const { month, total, unpriced, unpaid } = statement;
  const confirm = needsConfirmation(statement);
  const isOver = Date.parse(statement.to) <= Date.now();
  const close = (): Promise<unknown> =>
    request('post', '/api/v1/pay/months/{month}/close', {
      path: { month },
      query: { confirm, expected_total: `${total}` },
    }).finally(onChange);
  return (
    <>
      <button type="button" class={isOver ? 'primary' : undefined} onClick={() => setIsOpen(true)}>
        {t('Close month')}
      </button>
      {isOpen && (
        <Dialog
          title={t('Close {month}?', { month: formatMonth(month) })}
          isWide={unpriced.length + unpaid.length + statement.doubts.length > 0}
          onClose={() => setIsOpen(false)}
        >
          <Form
            submitLabel={confirm ? t('Close anyway') : t('Close month')}
            onSubmit={close}
            onCancel={() => setIsOpen(false)}
          >
            <p>
              {rich(
                'The statement is frozen at <b>{total}</b>, in the time zone {zone}. ' +
                  'Later changes appear as adjustments in {next}. Only an admin can reopen the month.',
                {
                  total: formatMoney(total, statement),
                  zone: formatZone(statement.time_zone),
                  next: formatMonth(addMonths(month, 1)),
                  b: text => <strong>{text}</strong>,
                },
              )}
            </p>
            {!nextMonth && <FirstClosing statement={statement} />}
            <Warnings statement={statement} />
          </Form>
        </Dialog>
      )}
    </>
  );
}

/** Names the months that can no longer be closed once this one is. */
function FirstClosing({ statement }: { statement: Schema<'Statement'> }): VNode {
  const earlier = useQuery('/api/v1/pay/months/{month}/earlier', { path: { month: statement.month } });
  return (
    <>
      <p>{t('This is the first month that you close, so it fixes the currency.')}</p>
      <Load query={earlier}>
        {({ months, is_truncated }) =>
          months[0] && (
            <Banner tone="warn">
              <p class="strong">{t("These earlier months have work, and can't be closed afterward")}</p>
              {is_truncated && <p>{t('Even older months have work too.')}</p>}
              {months.map(({ month, total }) => (
                <p key={month}>
                  <a href={currentUrl({ month })}>
                    {t('{total} for {month}', { total: formatMoney(total, statement), month: formatMonth(month) })}
                  </a>
                </p>
              ))}
              <p>
                {t('No later statement includes them. To pay them through Pipeline, close {month} first.', {
                  month: formatMonth(months[0].month),
                })}
              </p>
            </Banner>
          )
        }
      </Load>
    </>
  );
}

function Reopen({ statement: { month }, onChange }: ClosingProps): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const reopen = (): Promise<unknown> =>
    request('post', '/api/v1/pay/months/{month}/reopen', { path: { month } }).finally(onChange);
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        {t('month::Reopen')}
      </button>
      {isOpen && (
        <Confirm
          title={t('Reopen {month}?', { month: formatMonth(month) })}
          label={t('Reopen month')}
          onConfirm={reopen}
          onClose={() => setIsOpen(false)}
        >
          <p>
            {t(
              "The frozen statement is discarded and computed again from today's work and rates. " +
                'If you have paid it already, leave it closed: corrections then appear in the next month.',
            )}
          </p>
        </Confirm>
      )}
    </>
  );
}
