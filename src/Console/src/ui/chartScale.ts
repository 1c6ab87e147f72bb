// Numbers of any sign and size, for charts and the tables beside them.
import { getNumberFormat, language } from '../i18n/messages';
import { formatNumber, NONE } from './format';

export interface Scale {
  /** Values are divided by this power of ten, because uPlot finds no ticks for very small or large ones. */
  unit: number;
  /** In units. It always includes zero. */
  range: (min: number | null, max: number | null) => [number, number];
  formatTicks: (ticks: number[]) => string[];
}

const MARGIN = 1.05;

export function chooseScale(values: (number | null)[]): Scale {
  const size = values.reduce<number>((max, value) => Math.max(max, Math.abs(value ?? 0)), 0);
  // 1e-324 would be rounded to zero.
  const exponent = needsExponent(size) ? Math.max(-323, Math.floor(Math.log10(size))) : 0;
  return {
    unit: Number(`1e${exponent}`),
    range: (min, max) => (min || max ? [Math.min(0, min ?? 0) * MARGIN, Math.max(0, max ?? 0) * MARGIN] : [0, 1]),
    formatTicks: ticks => {
      let digits = 0;
      while (digits < 16 && ticks.some(tick => Number(tick.toFixed(digits)) !== tick)) digits++;
      return ticks.map(tick => formatNumber(tick, digits) + (tick && exponent ? `e${exponent}` : ''));
    },
  };
}

/** Keeps at least four significant digits. */
export function formatSignificant(value: number | null): string {
  if (value === null) return NONE;
  const size = Math.abs(value);
  if (needsExponent(size)) return value.toExponential(3);
  const digits = size >= 10 ? { maximumFractionDigits: 2 } : { maximumSignificantDigits: 4 };
  return getNumberFormat(language, digits).format(value);
}

function needsExponent(size: number): boolean {
  return size >= 1e15 || (size > 0 && size < 1e-4);
}
