import { t } from '../i18n/messages';
import { formatCode } from '../ui/format';

/** The common mistakes of senders. Other causes are for operators, who look up their codes. */
const CAUSES: Record<string, string> = {
  malformed_json: t('Malformed JSON'),
  missing_field: t('Missing field'),
  duplicate_field: t('Duplicate field'),
  wrong_type: t('Wrong type'),
  invalid_value: t('Invalid value'),
  invalid_length: t('Invalid length'),
  invalid_label: t('Invalid label'),
  invalid_event_id: t('Invalid event id'),
  invalid_timestamp: t('Invalid timestamp'),
  timestamp_out_of_range: t('Timestamp out of range'),
  number_out_of_range: t('Number out of range'),
  conflicting_duplicate: t('Conflicting duplicate'),
  not_an_object: t('Not a JSON object'),
  missing_events: t('No list of events'),
  unsupported_media_type: t('Unsupported content type'),
  too_large: t('Too large'),
};

export function causeName(code: string): string {
  return CAUSES[code] ?? formatCode(code);
}
