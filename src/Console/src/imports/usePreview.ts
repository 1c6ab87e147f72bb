import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ApiError } from '../api/ApiError';
import { request, type Schema } from '../api/client';
import { type Query, useAsync } from '../api/useQuery';
import type { Settings } from './settings';

export interface ChosenFile {
  name: string;
  body: Blob;
}

export type Report = Schema<'ImportReport'>;

/** What the API returns about a table, even if it can't import it. */
export type Sheet = Pick<Report, 'sample' | 'columns' | 'remembered_settings'> & { header: string[] };

/** An error and a report can both have it. */
export type Suggestion = Pick<Report, 'suggested_mapping' | 'doubts'>;

export type Choice = Schema<'ImportChoice'>;

/** `before` has the settings that were in use when the question was asked. */
export type Answer = Choice & { before: Settings };

interface Preview extends Query<Report> {
  /** It stays while the next dry run loads or fails. */
  sheet?: Sheet;
  settings: Settings;
  setSettings: (settings: Settings) => void;
  /** The answers that the settings still agree with. */
  answers: Answer[];
  answer: (choice: Choice) => void;
  /** Takes an answer back, so that its question is asked again. */
  withdraw: (answer: Answer) => void;
  /** Goes back to what is detected. Only set while remembered settings are in use. */
  reset?: () => void;
  /** The suggestion that the settings were last taken from. */
  suggestion?: Suggestion;
  /** Only set while the API suggests other settings than the user's. */
  applySuggestion?: () => void;
}

const NAMES_UTC = /(^|[^a-z])(utc|gmt)(?![a-z]| ?[+＋−-] ?0?[1-9])/i;

/** Two sheets of a workbook can have the same header, while a person or a month is remembered for only one. */
const identify = (sheet?: Sheet): string => JSON.stringify([sheet?.header, sheet?.remembered_settings]);

export function sendFile({ name, body }: ChosenFile, settings: Settings, signal?: AbortSignal): Promise<Report> {
  return request('post', '/api/v1/sources', { query: { ...settings, file_name: name }, body }, signal);
}

/** A dry run that is repeated whenever a setting changes. */
export function usePreview(file: ChosenFile): Preview {
  // The first dry run has no settings, because a table setting makes the API read a tool's export as a table.
  const [settings, setSettings] = useState<Settings>({});
  const [isRecalled, setIsRecalled] = useState(false);
  const [suggestion, setSuggestion] = useState<Suggestion>();
  const [answers, setAnswers] = useState<Answer[]>([]);
  const isEdited = useRef(false);
  const query = useAsync(JSON.stringify(settings), signal => sendFile(file, { ...settings, dry_run: 'true' }, signal));
  const problem = (query.error as ApiError | undefined)?.problem;
  const response = query.data ?? problem;
  const offered = response?.suggested_mapping ? (response as Suggestion) : undefined;
  const reading = { sheet: settings.sheet, encoding: settings.encoding };
  const latest = useRef<{ sheet: Sheet; reading: string }>(undefined);
  const previous = latest.current?.sheet;
  if (response?.header) latest.current = { sheet: response as Sheet, reading: JSON.stringify(reading) };
  const sheet = latest.current?.sheet;
  const isSameSheet = identify(sheet) === identify(previous);
  const usesUtcColumn = !!sheet?.columns?.some(({ column, read_as }) => read_as && NAMES_UTC.test(column ?? ''));

  function startWith(recalled?: Settings | null): void {
    const { sheet = recalled?.sheet, encoding = recalled?.encoding } = reading;
    setSettings({ ...(usesUtcColumn && { time_zone: 'UTC' }), ...recalled, sheet, encoding });
    setIsRecalled(!!recalled);
    setSuggestion(undefined);
    isEdited.current = false;
  }

  /** Another reading of the file can conflict with other imports, so the user must choose again. */
  function change({ replace, keep_both, ...next }: Settings): void {
    setSettings(next);
  }

  function answer(choice: Choice): void {
    setAnswers([...answers.filter(holds), { ...choice, before: settings }]);
    setSettings({ ...settings, ...choice.parameters });
    // For a file that can't be read yet, each choice includes the suggestion.
    if (problem?.doubts) setSuggestion({ ...problem, suggested_mapping: choice.parameters });
  }

  function holds({ parameters }: Answer): boolean {
    return Object.entries(parameters).every(([name, value]) => settings[name] === value);
  }

  function withdraw({ parameters, before }: Answer): void {
    const pick = (from: Settings, isAnswered: boolean): [string, string | undefined][] =>
      Object.entries(from).filter(([name]) => name in parameters === isAnswered);
    change(Object.fromEntries([...pick(settings, false), ...pick(before, true)]));
  }

  function takeSuggestion(): void {
    change({ ...settings, ...offered?.suggested_mapping });
    setSuggestion(offered);
  }

  function edit(next: Settings): void {
    isEdited.current = true;
    // A suggested person or project only stands in for a column, so it goes when the user chooses one.
    const outdated = ['user_id', 'project_id']
      .filter(field => next[field] && !settings[field])
      .map(field => `default_${field}`)
      .filter(name => next[name] === suggestion?.suggested_mapping?.[name]);
    change({ ...next, ...Object.fromEntries(outdated.map(name => [name, undefined])) });
  }

  // Another sheet or encoding can have other columns, which the settings so far don't fit.
  // A column in UTC may come into use only when the user maps it.
  useLayoutEffect(() => {
    if (sheet && !isSameSheet) startWith(sheet.remembered_settings);
    else if (usesUtcColumn && !isRecalled && !settings.time_zone) change({ ...settings, time_zone: 'UTC' });
  }, [latest.current?.reading, usesUtcColumn]);

  // A file that can't be read gets the remembered encoding, and the suggestion once the first settings are in place.
  // A guess must not answer a question.
  useLayoutEffect(() => {
    if (!problem || isEdited.current) return;
    const { encoding } = (problem.remembered_settings ?? {}) as Settings;
    if (problem.code === 'invalid_encoding' && encoding && !settings.encoding) change({ encoding });
    else if (offered && sheet && isSameSheet && !suggestion && !problem.choices) takeSuggestion();
  }, [response, settings]);

  return {
    ...query,
    sheet,
    settings,
    setSettings: edit,
    answers: answers.filter(holds),
    answer,
    withdraw,
    reset: isRecalled ? () => startWith(null) : undefined,
    suggestion,
    applySuggestion: offered && takeSuggestion,
  };
}
