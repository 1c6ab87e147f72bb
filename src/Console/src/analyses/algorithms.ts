// How algorithms are named and grouped on every page.
import type { ComponentChildren } from 'preact';
import { english } from '../i18n/english';
import { t } from '../i18n/messages';
import { compareText, formatCode } from '../ui/format';
import type { Algorithm } from './engine';

/** For algorithms whose own name doesn't say what they do. */
const NAMES = new Map([
  ['anomalies', t('Unusual values')],
  ['anomaly_detection', t('Anomaly scores')],
  ['arima', t('Forecast (ARIMA)')],
  ['dawid_skene', t('Consensus (Dawid-Skene)')],
  ['dbscan', t('Clusters (DBSCAN)')],
  ['ewma', t('Moving average (EWMA)')],
  ['iou_matching', t('Agreement (IoU)')],
  ['iqr', t('Interquartile range')],
  ['kmeans', t('Clusters (k-means)')],
  ['krippendorff_alpha', t('Agreement (Krippendorff)')],
  ['mad', t('Median absolute deviation')],
  ['pca', t('Principal components')],
  ['std', t('Standard deviation')],
  ['threshold', t('Values outside limits')],
]);

// Not translated: the ids of the built-in algorithms, with the most useful ones first.
const PURPOSES: [label: string, names: string][] = [
  [t('Find unusual values'), 'anomalies threshold anomaly_detection'],
  [t('See a trend'), 'arima linear_regression ewma rolling autocorrelation'],
  [t('Compare labels'), 'majority_vote dawid_skene krippendorff_alpha iou_matching'],
  [t('Find groups and relations'), 'correlation kmeans dbscan pca random_forest'],
  [
    t('Summarize'),
    'summary histogram mean median sum min max percentile percentiles std variance iqr mad skewness kurtosis',
  ],
];

export function algorithmName(algorithm: string): string {
  return NAMES.get(algorithm) ?? formatCode(algorithm);
}

/** The form starts with `anomalies`, whose own summary is written for statisticians. */
export function describeAlgorithm({ name, summary }: Algorithm): ComponentChildren {
  return name === 'anomalies'
    ? t('Finds values that are far from the usual ones, such as a very slow day.')
    : english(summary);
}

/** The last group has all other algorithms, including the user's own. */
export function groupByPurpose(names: string[]): [label: string, names: string[]][] {
  const groups = PURPOSES.map(([label, members]): [string, string[]] => [
    label,
    members.split(' ').filter(name => names.includes(name)),
  ]);
  const others = names
    .filter(name => !groups.some(([, members]) => members.includes(name)))
    .sort((a, b) => compareText(algorithmName(a), algorithmName(b)));
  groups.push([t('Other algorithms'), others]);
  return groups.filter(([, members]) => members.length > 0);
}
