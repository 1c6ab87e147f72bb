// The query parameters of an import, and their labels.

/** The API detects those that are missing. For a column, an empty value means that the table has none. */
export type Settings = Record<string, string | undefined>;

/** What a column can be used as. */
export const FIELDS: Record<string, string> = {
  user_id: 'Person',
  project_id: 'Project',
  timestamp: 'Date',
  duration: 'Time worked',
  count: 'Objects',
  start: 'Start time',
  time_of_day: 'End time',
  start_date: 'Start date',
  break: 'Break',
  break_start: 'Break start',
  break_end: 'Break end',
  hours_type: 'Type of hours',
  task_id: 'Task',
  status: 'Status',
  reviewer: 'Reviewer',
  annotation_type: 'Annotation type',
  user_name: "Person's name",
  project_name: 'Project name',
  id: 'Row id',
  submission_id: 'Submission id',
  skipped: 'Skipped',
  label: 'Label',
  spans: 'Label (text spans)',
  boxes: 'Label (boxes)',
  question: 'Question',
  gold: 'Correct label',
  is_gold: 'Is gold',
};

export const OPTIONS: Record<string, string> = {
  time_zone: 'Time zone',
  date_order: 'Date order',
  encoding: 'Encoding',
  sheet: 'Sheet',
  duration_unit: 'Unit of time worked',
  decimal_sign: 'Decimal sign',
  day_cells: 'Day columns hold',
  month: 'Month',
  fill_down: 'Fill empty cells from above',
  total_rows: 'Total rows',
  default_project_id: 'Project for all rows',
  default_user_id: 'Person for all rows',
  default_task_id: 'Task for all rows',
  default_count: 'Objects in each row',
  default_status: 'Status for all rows',
  default_question: 'Question for all rows',
  labels_only: 'Rows hold',
  source: 'Source',
};

export const LABELS = { ...FIELDS, ...OPTIONS };

export const CHOICES: Record<string, Record<string, string>> = {
  date_order: { dmy: 'Day first', mdy: 'Month first', ymd: 'Year first' },
  duration_unit: { h: 'Hours', min: 'Minutes', s: 'Seconds', ms: 'Milliseconds' },
  decimal_sign: { point: 'Point (1.5)', comma: 'Comma (1,5)' },
  day_cells: { hours: 'Hours', minutes: 'Minutes', count: 'Objects' },
  total_rows: { skip: 'Leave out', keep: 'Count as work' },
  labels_only: { true: 'Only labels, no work' },
  fill_down: {
    '': 'Never',
    timestamp: 'Date',
    start_date: 'Start date',
    user_id: 'Person',
    project_id: 'Project',
    'user_id,timestamp': 'Person and date',
    'user_id,start_date': 'Person and start date',
    'user_id,timestamp,project_id': 'Person, date and project',
  },
  encoding: {
    'utf-8': 'Unicode (UTF-8)',
    gb18030: 'Simplified Chinese (GBK)',
    big5: 'Traditional Chinese (Big5)',
    shift_jis: 'Japanese (Shift JIS)',
    'euc-kr': 'Korean (EUC-KR)',
    'windows-1250': 'Central European',
    'windows-1251': 'Cyrillic',
    'windows-1252': 'Western European',
    'windows-1253': 'Greek',
    'windows-1254': 'Turkish',
    'windows-1255': 'Hebrew',
    'windows-1256': 'Arabic',
  },
};
