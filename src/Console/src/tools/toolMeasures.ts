import { canOperate } from '../api/identity';
import { duration, isSupplied, type Measure, type Periods } from '../efficiency/measure';
import type { Group } from '../efficiency/report';
import { t } from '../i18n/messages';
import { currentUrl, param } from '../shell/location';
import { formatNumber } from '../ui/format';

const formatFps = (fps: number): string => t('{n} fps', { n: formatNumber(fps) });

export const FRAME_RATE = withSlow(
  { label: t('Frame rate'), metric: 'fps_p50', read: values => values.fps_p50, format: formatFps },
  values => values.fps_p5,
);

export const LOAD = actionTime('load', t('Load time'));
export const SAVE = actionTime('save', t('Save time'));
export const FRAME_SWITCH = actionTime('frame_switch', t('Frame switch'));

/** The URL can't hold an empty tool name, so this value of its parameter `errors` stands for one. */
export const UNNAMED = 'unnamed';

export const ERRORS: Measure = {
  label: t('Errors'),
  metric: 'errors',
  read: values => values.errors,
  format: formatNumber,
  isTotal: true,
  listUrl: (tool = param('tool')) =>
    canOperate() ? currentUrl({ tool, errors: tool === '' ? UNNAMED : 'list' }) : undefined,
};

export const SPEEDS = [LOAD, SAVE, FRAME_SWITCH, FRAME_RATE];

/** Empty for a source, such as a spreadsheet, whose 0 errors only mean that it reports none. */
export function toolMeasures(periods: Periods): Measure[] {
  const speeds = SPEEDS.filter(measure => isSupplied(measure, periods));
  return speeds.length > 0 || periods.current.errors > 0 ? [...speeds, ERRORS] : [];
}

export function toolName({ name }: Pick<Group, 'name'>): string {
  return name || t('Unnamed tool');
}

function actionTime(action: 'load' | 'save' | 'frame_switch', label: string): Measure {
  const metric = `${action}_p50_ms` as const;
  return withSlow(
    { label, metric, ...duration(values => values[metric]) },
    duration(values => values[`${action}_p95_ms`]).read,
  );
}

function withSlow(median: Measure, read: Measure['read']): Measure {
  return { ...median, slow: { ...median, label: t('{label}, slowest 5%', { label: median.label }), read } };
}
