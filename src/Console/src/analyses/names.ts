import { canSeeTeam } from '../api/identity';
import { useAsync, useQuery } from '../api/useQuery';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { listProjects } from '../shell/Filters';
import { formatCode, personName, projectName } from '../ui/format';

/** The form lists these first. Other metrics have the names of the API. */
export const COMMON_METRICS = new Map([
  ['annotations_per_hour', t('Objects per hour')],
  ['annotations_completed', t('Objects')],
  ['active_time_s', t('Active time (s)')],
  ['time_per_object_p50_ms', t('Time per object (ms)')],
  ['tasks_submitted', t('Tasks submitted')],
  ['rework_rate', t('Rework')],
  ['assist_rate', t('From a model')],
  ['fps_p50', t('Frame rate')],
  ['load_p50_ms', t('Load time (ms)')],
  ['save_p50_ms', t('Save time (ms)')],
  ['errors', t('Errors')],
  ['durations', t('Duration of each annotation (ms)')],
  ['user_features', t('Work pattern of each person')],
]);

/** For algorithms whose own name doesn't say what they do. */
const ALGORITHMS = new Map([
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

export function metricName(metric: string): string {
  return COMMON_METRICS.get(metric) ?? metric;
}

export function algorithmName(algorithm: string): string {
  return ALGORITHMS.get(algorithm) ?? apiText(formatCode(algorithm));
}

/** Display names by id. */
export function useProjectNames(): Map<string, string> {
  const projects = useAsync(canSeeTeam() ? 'projects' : null, listProjects).data;
  return new Map(projects?.map(project => [project.project_id, projectName(project)]));
}

/** Display names by id. */
export function usePersonNames(isNeeded: boolean): Map<string, string> {
  const users = useQuery('/api/v1/users', isNeeded && canSeeTeam() ? { query: { limit: 500 } } : null).data?.users;
  return new Map(users?.map(user => [user.user_id, personName(user)]));
}
