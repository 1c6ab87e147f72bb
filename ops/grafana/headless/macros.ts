// The macros that Grafana's data sources expand on the server, in Go. No npm package has them.

export interface Range {
  from: number;
  to: number;
}

/** The same as timeInterval of the provisioned Prometheus data source. */
const scrapeSeconds = 15;
/** About the width of a panel in pixels. */
const pointsMax = 700;

export const stepSeconds = ({ from, to }: Range): number =>
  Math.max(scrapeSeconds, Math.ceil((to - from) / 1000 / pointsMax));

/** Grafana's pattern (pkg/tsdb/sqlmacro). It also matches inside strings, and across their quotes. */
const sqlMacro = /\$([_a-zA-Z0-9]+)\(([^)]*)\)/g;

/** A macro that the dashboards don't use is an error here, as an unknown one is in Grafana. */
export function expandSql(query: string, range: Range): string {
  const [from, to] = [range.from, range.to].map(time => `'${new Date(time).toISOString()}'`);
  return expandInterval(query, range)
    .replaceAll('$__unixEpochFrom()', `${Math.floor(range.from / 1000)}`)
    .replaceAll('$__unixEpochTo()', `${Math.floor(range.to / 1000)}`)
    .replace(sqlMacro, (_, name: string, args: string) => {
      if (name === '__timeFrom') return from;
      if (name === '__timeTo') return to;
      if (name === '__timeFilter') return `${args.split(',')[0].trim()} BETWEEN ${from} AND ${to}`;
      throw new Error(`unknown macro "${name}"`);
    });
}

/** Grafana replaces these words anywhere in the query (pkg/tsdb/influxdb). */
export const expandInfluxql = (query: string, range: Range): string =>
  expandInterval(query, range)
    .replaceAll('$timeFilter', `time >= ${range.from}ms and time <= ${range.to}ms`)
    .replaceAll('$interval', `${stepSeconds(range)}s`);

export const expandPromql = (query: string, range: Range): string =>
  expandInterval(query, range)
    .replaceAll('$__rate_interval', `${Math.max(stepSeconds(range) + scrapeSeconds, 4 * scrapeSeconds)}s`)
    .replaceAll('$__range', `${Math.round((range.to - range.from) / 1000)}s`);

const expandInterval = (query: string, range: Range): string =>
  query
    .replaceAll('$__interval_ms', `${stepSeconds(range) * 1000}`)
    .replaceAll('$__interval', `${stepSeconds(range)}s`);
