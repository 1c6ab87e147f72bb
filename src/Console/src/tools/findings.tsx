import type { ComponentChildren } from 'preact';
import { formatMeasure, isSupplied, type Measure } from '../efficiency/measure';
import type { Group } from '../efficiency/report';
import { rich, t } from '../i18n/messages';
import { ERRORS, FRAME_RATE, LOAD, SAVE, SPEEDS, toolName } from './toolMeasures';

export interface Finding {
  measure: Measure;
  text: ComponentChildren;
  /** The previous period's value, if the tool has become much slower. */
  before?: string;
}

const SLOWDOWN_FACTOR_MIN = 2;
const SLOWDOWN_MIN_S = 0.5;

/** For each measure, the tool that has slowed down most, or else the worst one. Slowdowns come first. */
export function findings(tools: Group[]): Finding[] {
  return [...SPEEDS, ERRORS]
    .flatMap(measure => {
      const badness = (tool: Group): number => Number(measure.read(tool.current)) * (measure === FRAME_RATE ? -1 : 1);
      const [tool] = tools
        .filter(candidate => isSupplied(measure, candidate))
        .sort((a, b) => slowdown(measure, b) - slowdown(measure, a) || badness(b) - badness(a));
      if (!tool) return [];
      const factor = slowdown(measure, tool);
      const before = factor && tool.previous ? formatMeasure(measure, tool.previous) : undefined;
      return { measure, text: describe(measure, tool), before, factor };
    })
    .sort((a, b) => b.factor - a.factor);
}

/** How many times slower the tool is than in the previous period, or 0 if people wouldn't notice. */
function slowdown(measure: Measure, { current, previous }: Group): number {
  const [now, before] = [measure.read(current), previous && measure.read(previous)];
  if (measure === ERRORS || !now || !before) return 0;
  const factor = measure === FRAME_RATE ? before / now : now - before >= SLOWDOWN_MIN_S ? now / before : 0;
  return factor >= SLOWDOWN_FACTOR_MIN ? factor : 0;
}

function describe(measure: Measure, group: Group): ComponentChildren {
  const [tool, value, count] = [toolName(group), formatMeasure(measure, group.current), group.current.errors];
  switch (measure) {
    case LOAD:
      return t('{tool} typically takes {value} to load.', { tool, value });
    case SAVE:
      return t('{tool} typically takes {value} to save.', { tool, value });
    case FRAME_RATE:
      return t('{tool} typically runs at {value}.', { tool, value });
    case ERRORS: {
      const href = ERRORS.listUrl?.(group.name);
      return count > 0
        ? rich('{tool} reported <link>{count, plural, one {# error} other {# errors}}</link>.', {
            tool,
            count,
            link: text => (href ? <a href={href}>{text}</a> : text),
          })
        : t('No errors were reported.');
    }
    default:
      return t('{tool} typically takes {value} to switch frames.', { tool, value });
  }
}
