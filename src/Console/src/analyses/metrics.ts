import { t } from '../i18n/messages';
import { formatCode } from '../ui/format';

/** The form lists these first. */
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

const OTHER_METRICS = new Map([
  ['net_annotations', t('Objects, minus deleted ones')],
  ['total_annotations', t('Annotation events')],
  ['total_time', t('Annotation time, total (ms)')],
  ['avg_annotation_time', t('Annotation time, mean (ms)')],
  ['session_time_s', t('Session time (s)')],
  ['idle_time_s', t('Idle time (s)')],
  ['idle_ratio', t('Idle share')],
  ['sessions', t('Sessions')],
  ['active_users', t('Active people')],
  ['time_per_object_p90_ms', t('Time per object, slowest 10% (ms)')],
  ['time_per_object_mean_ms', t('Time per object, mean (ms)')],
  ['success_rate', t('Success rate')],
  ['save_success_rate', t('Success rate of saves')],
  ['undo_rate', t('Undo rate')],
  ['first_pass_rate', t('First-pass rate')],
  ['assist_edit_rate', t('From a model, then changed')],
  ['items', t('Items')],
  ['items_per_hour', t('Items per hour')],
  ['time_per_item_s', t('Time per item (s)')],
  ['load_p95_ms', t('Load time, slowest 5% (ms)')],
  ['save_p95_ms', t('Save time, slowest 5% (ms)')],
  ['frame_switch_p50_ms', t('Frame switch (ms)')],
  ['frame_switch_p95_ms', t('Frame switch, slowest 5% (ms)')],
  ['fps_p5', t('Frame rate, slowest 5%')],
  ['errors_per_hour', t('Errors per hour')],
  ['events', t('Events of all types')],
  ['duration_outliers', t('Events with an implausible duration')],
  ['tasks_judged', t('Tasks with a verdict')],
  ['tasks_accepted', t('Tasks accepted unchanged')],
  ['tasks_fixed', t('Tasks accepted after a fix')],
  ['tasks_returned', t('Tasks returned')],
  ['tasks_skipped', t('Tasks skipped')],
  ['acceptance_rate', t('Acceptance rate')],
  ['tasks_reviewed', t('Reviews')],
  ['reviews_accepted', t('Reviews that accepted a task')],
  ['reviews_fixed', t('Reviews that fixed a task')],
  ['reviews_returned', t('Reviews that returned a task')],
  ['tasks_timed', t('Tasks with a known time')],
  ['task_time_p50_s', t('Time per task (s)')],
  ['task_time_p90_s', t('Time per task, slowest 10% (s)')],
  ['task_time_mean_s', t('Time per task, mean (s)')],
  ['reviews_timed', t('Reviews with a known time')],
  ['review_time_p50_s', t('Time per review (s)')],
  ['review_time_p90_s', t('Time per review, slowest 10% (s)')],
  ['review_time_mean_s', t('Time per review, mean (s)')],
]);

/** The statistics of custom events, such as p95, keep their names. */
export function metricName(metric: string): string {
  return (
    COMMON_METRICS.get(metric) ?? OTHER_METRICS.get(metric) ?? (metric.includes('_') ? formatCode(metric) : metric)
  );
}
