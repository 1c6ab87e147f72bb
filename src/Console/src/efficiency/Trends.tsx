import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { TrendChart } from '../analyses/TrendChart';
import { t } from '../i18n/messages';
import { Definition } from '../ui/Definition';
import { Choice } from '../ui/Form';
import { labelWithUnit, type Measure, Notes, Value } from './measure';
import type { Report, Values } from './report';

interface TrendsProps {
  report: Report;
  measures: Measure[];
  /** What is charted at first, if it is among the measures. */
  preferred?: Measure;
}

/** Headline numbers beside the previous period. Choosing one charts it by day. */
export function Trends({ report, measures, preferred }: TrendsProps): VNode {
  const [chosen, setChosen] = useState(preferred);
  const selected = report.dates.length > 1 && (measures.find(measure => measure === chosen) ?? measures[0]);
  return (
    <>
      <dl class="stats measures">
        {measures.map(measure => (
          <div key={measure.label} class="stat">
            <dt>
              {selected ? (
                <button type="button" aria-pressed={measure === selected} onClick={() => setChosen(measure)}>
                  {measure.label}
                </button>
              ) : (
                measure.label
              )}
              <Definition label={measure.label} definition={measure.definition} metric={measure.metric} />
            </dt>
            <dd class="stat-value">
              <Value measure={measure} values={report.current} />
            </dd>
            <dd>
              <Notes measure={measure} periods={report} />
            </dd>
          </div>
        ))}
      </dl>
      {selected && <Days report={report} measure={selected} />}
    </>
  );
}

function Days({ report, measure }: { report: Report; measure: Measure }): VNode {
  const [showsSlow, setShowsSlow] = useState(false);
  const charted = (showsSlow && measure.slow) || measure;
  const { label, read, format, isTotal, hidesZero } = charted;
  // No objects means no work. But no errors is a result, if the tool was in use.
  const isWorkTotal = isTotal && hidesZero;
  const values = report.series.map(day =>
    isTotal && !isWorkTotal && !isInUse(day) ? read(day) || null : (read(day) ?? null),
  );
  const options: [boolean, string][] = [
    [false, t('Median')],
    [true, t('Slowest 5%')],
  ];
  return (
    <>
      {measure.slow && (
        <div>
          <Choice label={t('Percentile')} options={options} value={showsSlow} onChange={setShowsSlow} />
        </div>
      )}
      <TrendChart
        key={label}
        description={t('By day: {label}', { label })}
        dates={report.dates}
        series={{ label: labelWithUnit(charted), kind: isTotal ? 'bars' : 'line', values }}
        measure={isWorkTotal ? 'total' : 'rate'}
        format={format}
      />
    </>
  );
}

function isInUse(day: Values): boolean {
  return !!(day.active_time_s || day.annotations_completed || day.load_p50_ms || day.save_p50_ms || day.fps_p50);
}
