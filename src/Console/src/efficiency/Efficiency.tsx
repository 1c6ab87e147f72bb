import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { currentUrl } from '../shell/location';
import { rangeParams } from '../shell/selection';
import { Card } from '../ui/Card';
import { addDays, formatDate, localDate } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { describeWindows } from './measure';
import { type Report, useReport } from './report';
import { Trends } from './Trends';
import { TypeTables } from './TypeTables';
import { OBJECTS, TIME, workMeasures } from './workMeasures';

/** Objects, pace, rework and model assistance in the selected period and project, of one person or of everyone. */
export function Efficiency({ userId }: { userId?: string }): VNode {
  const query = useReport({ user_id: userId, group_by: 'annotation_type' });
  return (
    <Load query={query}>
      {report =>
        report.current.active_time_s || report.current.annotations_completed ? (
          <Work report={report} userId={userId} />
        ) : (
          report.earlier_work_at && <EarlierWork date={localDate(report.earlier_work_at)} />
        )
      }
    </Load>
  );
}

function Work({ report, userId }: { report: Report; userId?: string }): VNode | null {
  const [type, setType] = useState('');
  const ofType = useReport(type ? { user_id: userId, annotation_type: type } : null);
  const types = report.groups
    .filter(group => group.current.annotations_completed > 0)
    .sort((a, b) => b.current.annotations_completed - a.current.annotations_completed);
  // A person's page shows the hours elsewhere.
  const measures = workMeasures(report, { withHours: !userId, isOneType: types.length === 1 });
  if (measures.length === 0) return null;

  const typeFilter = types.length > 1 && (
    <select aria-label={t('Annotation type')} value={type} onChange={e => setType(e.currentTarget.value)}>
      <option value="">{t('All annotation types')}</option>
      {toOptions(types.map(({ name }) => name))}
    </select>
  );
  const count = report.current.objects_without_time;
  return (
    <>
      <Card title={t('Efficiency')} subtitle={describeWindows(report, measures)} actions={typeFilter}>
        {type ? (
          <Load query={ofType}>
            {data => <Trends report={data} measures={workMeasures(data, { isOneType: true })} preferred={TIME} />}
          </Load>
        ) : (
          <Trends report={report} measures={measures} preferred={OBJECTS} />
        )}
        {count > 0 && (
          <p class="muted">
            {t(
              '{count, plural, one {# object was} other {# objects were}} imported without hours. ' +
                'An accurate number of objects per hour needs hours in every row.',
              { count },
            )}
          </p>
        )}
      </Card>
      <TypeTables report={report} types={types} />
    </>
  );
}

function EarlierWork({ date }: { date: string }): VNode {
  const link = (
    <a class="button" href={currentUrl(rangeParams(addDays(date, -29), date))}>
      {t('Show the 30 days up to then')}
    </a>
  );
  return (
    <Banner tone="accent" action={link}>
      {t('This period has no work. The last work before it was on {date}.', { date: formatDate(date) })}
    </Banner>
  );
}
