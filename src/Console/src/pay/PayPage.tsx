import type { VNode } from 'preact';
import { download, request, type Schema } from '../api/client';
import { me } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { currentUrl, pageUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { ActionButton } from '../ui/Form';
import { localDate } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Empty, ErrorMessage, Load } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { formatZone } from '../ui/timeZones';
import { Closing } from './Closing';
import { StatementView } from './StatementView';
import { addMonths, formatMonth } from './wording';

const MONTHS_LISTED = 24;

/** A month's statement: the team's for a lead, and their own for an annotator. */
export function PayPage(): VNode {
  const isOwn = me.user_id !== null;
  const route = isOwn ? '/api/v1/pay/me/{month}' : '/api/v1/pay/months/{month}';
  const thisMonth = localDate(Date.now()).slice(0, 7);
  const month = param('month')?.match(/^2\d{3}-(0[1-9]|1[0-2])$/)?.[0] ?? addMonths(thisMonth, -1);
  const user_id = isOwn ? undefined : param('user');
  const inputFor = (format: string) => ({ path: { month }, query: { user_id, format } });
  const input = inputFor('json');
  const statement = useAsync(JSON.stringify(input), signal => request('get', route, input, signal));
  const months = useQuery('/api/v1/pay/months', isOwn ? null : {});
  const next = months.data?.next_month ?? null;
  const fileName = ['pay', month, user_id ?? me.user_id].filter(Boolean).join('-');

  function reload(): void {
    statement.reload();
    months.reload();
  }

  return (
    <Page
      title={user_id ? t('Pay of {name}', { name: statement.data?.people[0]?.user_label ?? user_id }) : t('Pay')}
      subtitle={
        statement.data ? t('Days and months in {zone}', { zone: formatZone(statement.data.time_zone) }) : '\u00A0'
      }
      parent={user_id ? { label: t('Everyone'), href: currentUrl({ user: null }) } : undefined}
      controls={
        statement.data?.currency !== null && (
          <>
            <MonthSelect month={month} thisMonth={thisMonth} months={months.data} />
            {!isOwn && (
              <a class="button" href={pageUrl('rates')}>
                {t('Rates')}
              </a>
            )}
            <ActionButton onClick={() => download(route, inputFor('xlsx'), `${fileName}.xlsx`)}>
              <Icon name="download" /> {t('Download XLSX')}
            </ActionButton>
            {statement.data && months.data && !user_id && (
              <Closing key={month} statement={statement.data} nextMonth={next} onChange={reload} />
            )}
          </>
        )
      }
    >
      <ErrorMessage error={months.error} onRetry={months.reload} />
      {next && next < month && (
        <p>
          {rich('Months are closed in order. <link>{month}</link> is next, and has the adjustments.', {
            month: formatMonth(next),
            link: text => <a href={currentUrl({ month: next })}>{text}</a>,
          })}
        </p>
      )}
      <Load query={statement}>
        {data =>
          data.currency ? (
            <StatementView statement={data} isOnePerson={isOwn || !!user_id} />
          ) : (
            <Empty title={t('No rates yet')}>
              {isOwn
                ? t('Your pay appears here once your team lead sets rates.')
                : rich('<link>Set rates</link> to get a statement for each month.', {
                    link: text => <a href={pageUrl('rates')}>{text}</a>,
                  })}
            </Empty>
          )
        }
      </Load>
    </Page>
  );
}

function MonthSelect({
  month,
  thisMonth,
  months,
}: {
  month: string;
  thisMonth: string;
  months?: Schema<'PayMonths'>;
}): VNode {
  const closed = months?.closed.map(entry => entry.month) ?? [];
  const recent = Array.from({ length: MONTHS_LISTED }, (_, age) => addMonths(thisMonth, -age));
  const options = [...new Set([month, months?.next_month ?? month, ...closed, ...recent])].sort().reverse();
  const label = (option: string): string => {
    const name = formatMonth(option);
    if (closed.includes(option)) return t('{month} (closed)', { month: name });
    return option < (closed[0] ?? '') ? t('{month} (never closed)', { month: name }) : name;
  };
  return (
    <select aria-label={t('Month')} value={month} onChange={event => setParams({ month: event.currentTarget.value })}>
      {toOptions(options.map(option => [option, label(option)]))}
    </select>
  );
}
