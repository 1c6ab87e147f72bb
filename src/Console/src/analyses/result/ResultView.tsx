import type { VNode } from 'preact';
import { type Conditions, filterText, readConditions } from '../../events/filters';
import { subjectName } from '../../events/subjects';
import { t } from '../../i18n/messages';
import { Card, Properties } from '../../ui/Card';
import { saveFile } from '../../ui/files';
import { formatList } from '../../ui/format';
import { Icon } from '../../ui/Icon';
import { Banner } from '../../ui/Messages';
import { algorithmName } from '../algorithms';
import type { AnalysisInput, Outcome } from '../engine';
import { metricName } from '../metrics';
import { usePersonNames, useProjectNames } from '../names';
import { JsonText } from './JsonText';
import { type Analysis, arrange, type Layout } from './layout';
import { ResultChart } from './ResultChart';
import { formatKey, ResultTable } from './ResultTable';
import { fieldName, formatBucket, formatValue } from './values';
import '../analyses.css';

const LISTED_OUTLIERS_MAX = 5;

interface ResultViewProps {
  algorithm: string;
  outcome: Outcome;
  input?: AnalysisInput;
}

/** The result of any algorithm: its answer, a chart if it has dates, its single values, and its lists as tables. */
export function ResultView({ algorithm, outcome, input }: ResultViewProps): VNode {
  const analysis: Analysis = { algorithm, input, result: outcome.result, metadata: outcome.metadata ?? {} };
  const layout = arrange(analysis);
  const { outliers, groups, scalars } = layout;
  const people = usePersonNames(Boolean(analysis.metadata.users ?? input?.events?.user_id));
  const answer = summarize(analysis, layout, people);
  const save = (): void => saveFile(new Blob([JSON.stringify(outcome)], { type: 'application/json' }), 'job.json');
  return (
    <>
      {analysis.metadata.is_complete === false && (
        <Banner tone="warn">
          {t('This analysis ran before all its events were stored, so the result may be wrong.')}
        </Banner>
      )}
      <Card
        title={t('Result')}
        subtitle={<Subject analysis={analysis} people={people} />}
        actions={
          <button type="button" class="quiet" aria-label={t('Download result as JSON')} onClick={save}>
            <Icon name="download" /> JSON
          </button>
        }
      >
        {answer && (
          <p class="analysis-answer" role="status">
            {answer}
          </p>
        )}
        <ResultChart analysis={analysis} layout={layout} />
        <Properties entries={scalars.map(([name, value]) => [fieldName(name), formatValue(value)])} />
        <details>
          <summary>{t('Show as JSON')}</summary>
          <JsonText value={outcome.result} />
        </details>
      </Card>
      {outliers && outliers.axis.keys.length > 0 && (
        <ResultTable title={t('Unusual values')} group={outliers} people={people} />
      )}
      {groups.map(group => (
        <ResultTable key={group.fields[0]?.[0]} group={group} people={people} inputColumns={outcome.result.columns} />
      ))}
    </>
  );
}

/** What was analyzed, as far as it is known. */
function Subject({ analysis, people }: { analysis: Analysis; people: Map<string, string> }): VNode {
  const events = analysis.input?.events ?? {};
  const { metric, user_id: user, project_id: project, value, filter } = events;
  const projects = useProjectNames();
  const times = analysis.metadata.dates ?? analysis.metadata.rows ?? [];
  const parts = [
    algorithmName(analysis.algorithm),
    metric && metricName(metric),
    ...[value].flat(),
    events.distinct,
    ...readConditions(events.share as Conditions).map(filterText),
    subjectName(events),
    ...readConditions(filter as Conditions).map(filterText),
    events.group_by && t('Grouped by {keys}', { keys: formatList([events.group_by].flat().map(String)) }),
    project && (projects.get(project) ?? project),
    user && (people.get(user) ?? user),
    [...times.slice(0, 1), ...times.slice(1).slice(-1)].map(formatBucket).join(' – '),
  ];
  return <>{parts.filter(Boolean).join(' · ')}</>;
}

function summarize({ result, metadata }: Analysis, { outliers }: Layout, people: Map<string, string>): string | false {
  if (outliers) {
    const { axis } = outliers;
    const count = axis.keys.length;
    if (count === 0) return t('No unusual values.');
    if (!axis.kind || count > LISTED_OUTLIERS_MAX)
      return t('{count, plural, one {# unusual value} other {# unusual values}}.', { count });
    const list = formatList(axis.keys.map((_, row) => formatKey(axis, row, people)));
    return t('{count, plural, one {# unusual value} other {# unusual values}}: {list}.', { count, list });
  }
  const last = (metadata.forecast_dates ?? metadata.forecast_rows)?.at(-1);
  if (last && Array.isArray(result.forecast))
    return t('The forecast for {date} is {value}.', {
      date: formatBucket(last),
      value: formatValue(result.forecast.at(-1)),
    });
  return typeof result.value === 'number' && formatValue(result.value);
}
