import type { Series } from '../../ui/Chart';

export interface TrendChartProps {
  description: string;
  /** Consecutive days. */
  dates: string[];
  series: Series;
  /** A total, such as hours, is 0 on a day without work. A rate has no value on such a day. */
  measure: 'total' | 'rate';
  format?: (value: number) => string;
}

export interface Point {
  value: number;
  low?: number;
  high?: number;
}

/** What an analysis adds to the chart. */
export interface Overlay {
  answer: string;
  details: string;
  /** By date. */
  points?: Record<string, Point>;
}
