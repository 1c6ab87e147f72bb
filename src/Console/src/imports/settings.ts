// The query parameters of an import, and their labels.
import { t } from '../i18n/messages';

/** The API detects those that are missing. For a column, an empty value means that the table has none. */
export type Settings = Record<string, string | undefined>;

/** What a column can be used as. */
export const FIELDS: Record<string, string> = {
  user_id: t('Person'),
  project_id: t('Project'),
  timestamp: t('Date'),
  duration: t('Time worked'),
  count: t('Objects'),
  start: t('Start time'),
  time_of_day: t('End time'),
  start_date: t('Start date'),
  break: t('Break'),
  break_start: t('Break start'),
  break_end: t('Break end'),
  hours_type: t('Type of hours'),
  task_id: t('Task'),
  status: t('Status'),
  reviewer: t('Reviewer'),
  annotation_type: t('Annotation type'),
  user_name: t("Person's name"),
  project_name: t('Project name'),
  id: t('Row id'),
  submission_id: t('Submission id'),
  skipped: t('Skipped'),
  label: t('Label'),
  spans: t('Label (text spans)'),
  boxes: t('Label (boxes)'),
  question: t('Question'),
  gold: t('Correct label'),
  is_gold: t('Is gold'),
  user_columns: t("One person's labels"),
  question_columns: t('Labels for one question'),
  task_columns: t('Part of the task'),
};

/** The columns in a field's setting. Only some fields can have several. */
export function columnsOf(field: string, settings: Settings): string[] {
  const value = settings[field];
  return !value ? [] : isList(field) ? value.split(',') : [value];
}

export const isList = (field: string): boolean => field === 'duration' || field.endsWith('_columns');

export const OPTIONS: Record<string, string> = {
  time_zone: t('Time zone'),
  date_order: t('Date order'),
  encoding: t('Encoding'),
  sheet: t('Sheet'),
  duration_unit: t('Unit of time worked'),
  decimal_sign: t('Decimal sign'),
  day_cells: t('Day columns hold'),
  month: t('Month'),
  fill_down: t('Fill empty cells from above'),
  total_rows: t('Total rows'),
  default_project_id: t('Project for all rows'),
  default_user_id: t('Person for all rows'),
  default_task_id: t('Task for all rows'),
  default_count: t('Objects in each row'),
  default_status: t('Status for all rows'),
  default_question: t('Question for all rows'),
  header_row: t('Header row'),
  person_in_name: t('Column names hold'),
  label_separator: t('Sign between classes'),
  no_label: t('Values for no answer'),
  labels_only: t('Rows hold'),
  skip_answers: t("Answers that don't count"),
  source: t('Source'),
};

export const LABELS = { ...FIELDS, ...OPTIONS };

export const CHOICES: Record<string, Record<string, string>> = {
  date_order: { dmy: t('Day first'), mdy: t('Month first'), ymd: t('Year first') },
  duration_unit: { h: t('unit::Hours'), min: t('Minutes'), s: t('Seconds'), ms: t('Milliseconds') },
  decimal_sign: { point: t('Point (1.5)'), comma: t('Comma (1,5)') },
  day_cells: { hours: t('unit::Hours'), minutes: t('Minutes'), count: t('Objects') },
  total_rows: { skip: t('Leave out'), keep: t('Count as work') },
  labels_only: { true: t('Only labels, no work') },
  skip_answers: { true: t('Leave out') },
  person_in_name: { first: t('Person, then question'), last: t('Question, then person') },
  fill_down: {
    '': t('Never'),
    timestamp: t('Date'),
    start_date: t('Start date'),
    user_id: t('Person'),
    project_id: t('Project'),
    'user_id,timestamp': t('Person and date'),
    'user_id,start_date': t('Person and start date'),
    'user_id,timestamp,project_id': t('Person, date and project'),
  },
  encoding: {
    'utf-8': t('Unicode (UTF-8)'),
    gb18030: t('Simplified Chinese (GBK)'),
    big5: t('Traditional Chinese (Big5)'),
    shift_jis: t('Japanese (Shift JIS)'),
    'euc-jp': t('Japanese (EUC-JP)'),
    'euc-kr': t('Korean (EUC-KR)'),
    'windows-1250': t('Central European'),
    'iso-8859-2': t('Central European (ISO)'),
    'windows-1251': t('Cyrillic'),
    'koi8-r': t('Cyrillic (KOI8-R)'),
    cp866: t('Cyrillic (DOS)'),
    'windows-1252': t('Western European'),
    'windows-1253': t('Greek'),
    'windows-1254': t('Turkish'),
    'windows-1255': t('Hebrew'),
    'windows-1256': t('Arabic'),
    'windows-1257': t('Baltic'),
    'windows-874': t('Thai'),
  },
};
