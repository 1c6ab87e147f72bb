import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { canManage, me } from '../api/identity';
import { rich, t } from '../i18n/messages';
import { Incomplete } from '../shell/Incomplete';
import { pageUrl } from '../shell/location';
import { timeZone } from '../shell/selection';
import { formatDate, projectName, sentences } from '../ui/format';
import { Banner } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { Doubts } from './Doubts';
import { describeUnpaid, formatQuantity, payeeName } from './explain';
import { formatMoney, formatMonth, formatRate } from './wording';

type Statement = Schema<'Statement'>;
type Line = Schema<'StatementLine'>;

/** Hours whose work is paid per task, object or review are listed too, but nothing is wrong with them. */
const looksWrong = (line: Line): boolean => line.unpaid_reason !== 'paid_by_count';

/** Whether the API closes the month only with a confirmation. */
export function needsConfirmation({
  incomplete_reasons,
  unpriced,
  unpaid,
  unmatched_rates,
  restore,
}: Statement): boolean {
  return (
    incomplete_reasons.length + unpriced.length + unmatched_rates.length > 0 || unpaid.some(looksWrong) || !!restore
  );
}

/** Everything that looks wrong in a statement, and the work that it doesn't pay. Pay and the closing dialog show it. */
export function Warnings({ statement, isOnePerson }: { statement: Statement; isOnePerson?: boolean }): VNode {
  const { closed_at, people, unpriced, unpaid, unmatched_rates, doubts } = statement;
  const negative = people.filter(person => person.is_negative).length;
  const wrong = unpaid.filter(looksWrong);
  const ratesLink = canManage('pay') && <a href={pageUrl('rates')}>{t('Check the rates')}</a>;
  return (
    <>
      <Restore statement={statement} />
      <Incomplete title={t('This month may be incomplete')} reasons={statement.incomplete_reasons} isStrict />
      {!closed_at && !me.time_zone && timeZone() !== 'UTC' && canManage('team') && (
        <Banner tone="warn">
          {t('This month is cut at midnight UTC, so its hours can differ from your timesheet.')}{' '}
          <a href={pageUrl('calendar')}>{t("Set the team's time zone")}</a>
        </Banner>
      )}
      {negative > 0 && (
        <Banner tone="warn">
          {sentences(
            isOnePerson
              ? t('The total is negative, because an earlier month paid too much.')
              : t(
                  '{n, plural, one {# person has} other {# people have}} a negative total, because an earlier ' +
                    'month paid too much.',
                  { n: negative },
                ),
            t("It isn't carried forward to the next month."),
          )}
        </Banner>
      )}
      {unmatched_rates.length > 0 && (
        <Banner tone="warn">
          <p class="strong">{t('These rates match no work, so another rate may apply instead')}</p>
          {unmatched_rates.map(rate => (
            <p key={JSON.stringify(rate)}>
              {rich('{rate} for <person></person>, <project></project>', {
                rate: formatRate(rate.amount ?? 0, rate.unit, statement),
                person: () => <bdi>{rate.user_name ?? rate.user_id ?? t('Everyone')}</bdi>,
                project: () => <bdi>{rate.project_name ?? rate.project_id ?? t('All projects')}</bdi>,
              })}
            </p>
          ))}
          {ratesLink}
        </Banner>
      )}
      {wrong.length + unpriced.length > 0 && (
        <Banner tone="warn">
          {sentences(
            unpriced.length > 0 && t("Some work has no rate, so it isn't paid."),
            wrong.length > 0 && t("Some work isn't paid, because its rate counts something else."),
          )}{' '}
          {ratesLink}
        </Banner>
      )}
      {wrong.length + unpriced.length > 0 && <UnpaidWork lines={[...wrong, ...unpriced]} isOnePerson={isOnePerson} />}
      {doubts.length > 0 && <Doubts doubts={doubts} isOnePerson={isOnePerson} />}
    </>
  );
}

function UnpaidWork({ lines, isOnePerson }: { lines: Line[]; isOnePerson?: boolean }): VNode {
  const columns: Column<Line>[] = [
    { label: t('Person'), value: payeeName, isDownloadOnly: isOnePerson },
    { label: t('User id'), value: line => line.user_id, isDownloadOnly: true },
    { label: t('Project'), value: projectName },
    {
      label: t('month::For'),
      isDownloadOnly: !lines.some(line => line.corrects_month),
      value: line => line.corrects_month,
      cell: line => (line.corrects_month ? formatMonth(line.corrects_month) : t('This month')),
    },
    { label: t('quantity::Work'), isAnswer: true, isNumber: true, value: line => line.quantity, cell: formatQuantity },
    { label: t('Unit'), value: line => line.unit, isDownloadOnly: true },
    { label: t('Reason'), wraps: true, value: describeUnpaid },
  ];
  return <Table title={t("Work that isn't paid")} columns={columns} rows={lines} pageSize={10} empty={null} />;
}

function Restore({ statement }: { statement: Statement }): VNode | null {
  if (!statement.restore) return null;
  const { restored_at, discarded_total } = statement.restore;
  return (
    <Banner tone="warn">
      <p class="strong">{t('A backup was restored on {date}', { date: formatDate(restored_at) })}</p>
      {sentences(
        discarded_total == null
          ? t('Closings, rates, merges and undos that were newer than the backup are lost.')
          : t('This month had been closed at {total}. That closing is lost, like other changes after the backup.', {
              total: formatMoney(discarded_total, statement),
            }),
        t(
          'If you have paid this month already, compare it with the file that you paid, and settle the difference. ' +
            'Closing counts the whole statement as paid.',
        ),
      )}
    </Banner>
  );
}
