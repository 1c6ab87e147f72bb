import type { VNode } from 'preact';
import { Chart, type Series } from '../ui/Chart';

export interface TrendChartProps {
  description: string;
  /** Consecutive days. */
  dates: string[];
  series: Series;
  /** A total, such as hours, is 0 on a day without work. A rate has no value on such a day. */
  measure: 'total' | 'rate';
  format?: (value: number) => string;
}

/** One value per day, with buttons that mark unusual days and add a forecast. */
export function TrendChart({ series, ...chart }: TrendChartProps): VNode {
  return <Chart {...chart} series={[series]} />;
}
