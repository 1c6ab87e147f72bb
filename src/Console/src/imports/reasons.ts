// Short names for the reasons why rows don't count. The API's detail explains each.
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';

/** Rows with these doubts wait until a lead counts or dismisses them. */
const HELD: Record<string, string> = {
  paid_time_off: t('May be time off'),
  shared_rows: t('May be several people'),
  status_not_used: t('May not be approved'),
  stray_date: t('May have a wrong date'),
};

const REASONS: Record<string, string> = {
  ...HELD,
  abandoned: t('Never finished'),
  active_time: t('Not active time'),
  already_imported: t('Already imported'),
  automatic: t('Not done by a person'),
  corrected_by_hand: t('Corrected by hand'),
  duplicate: t('Repeated work'),
  missing_time: t('Missing time'),
  no_person_and_date: t('No person and date'),
  no_work: t('Not work'),
  not_started: t('Not started'),
  outlier: t('Unusually long'),
  overlap: t('Overlapping time'),
  possible_correction: t('Possible correction'),
  repeated_row: t('Repeated row'),
  settled: t('Settled earlier'),
  time_off: t('Time off'),
  too_long: t('Too long'),
  total_row: t('Total rows'),
};

export function heldWork({ left_out }: Schema<'Reconciliation'>): Schema<'LeftOutWork'>[] {
  return left_out.filter(({ reason }) => reason in HELD);
}

/** Any other reason is the error code of a rejected row. */
export function reasonName(reason: string): string {
  return REASONS[reason] ?? t('rows::Rejected');
}
