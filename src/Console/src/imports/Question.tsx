import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { canCorrect } from '../api/identity';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { timeZone } from '../shell/selection';
import { formatHourCount } from '../ui/format';
import { Banner } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { formatZone, listTimeZones } from '../ui/timeZones';
import { EarlierImports } from './EarlierImports';
import { CHOICES, OPTIONS } from './settings';
import type { Answer, Choice } from './usePreview';
import { reword, rewordQuestion } from './wording';

export const CONFLICT = 'conflicting_rows';

const TITLES: Record<string, string> = {
  [CONFLICT]: t('Does this file correct earlier work, or add to it?'),
  operations_disabled: t("This file can't be imported here yet."),
};

interface QuestionProps {
  question: Schema<'ImportQuestion'>;
  onAnswer: (choice: Choice) => void;
  /** Called when stored work may have been taken back. */
  onRetry: () => void;
}

/** What must be settled before anything is stored, with a button for each answer. */
export function Question({ question, onAnswer, onRetry }: QuestionProps): VNode {
  const { code, parameter, detail, choices } = question;
  const [showsEarlier, setShowsEarlier] = useState(false);
  const asksForZone = parameter === 'time_zone';
  const unlistedDay = /.*(\d{4}-\d\d-\d\d).* undo-earlier /.exec(detail)?.[1];
  const zoneChoice = (time_zone: string): Choice => ({
    label: '',
    parameters: { ...choices[0]?.parameters, time_zone },
  });
  const offered = asksForZone ? [...new Set([timeZone(), 'UTC'])].map(zoneChoice) : choices;
  return (
    <Banner tone="warn" title={TITLES[code] ?? t('How should this file be read?')}>
      <p>{offered[0] ? rewordQuestion(detail) : reword(detail)}</p>
      <div class="row import-choices">
        {offered.map(choice => (
          <button key={JSON.stringify(choice.parameters)} type="button" onClick={() => onAnswer(choice)}>
            {describeChoice(choice)}
          </button>
        ))}
        {asksForZone && (
          <select aria-label={t('Another time zone')} onChange={e => onAnswer(zoneChoice(e.currentTarget.value))}>
            <option>{t('Another time zone')}</option>
            {toOptions(listTimeZones().map(zone => [zone, zone.replaceAll('_', ' ')]))}
          </select>
        )}
        {unlistedDay && canCorrect() && (
          <button type="button" onClick={() => setShowsEarlier(true)}>
            {t('Earlier imports')}
          </button>
        )}
      </div>
      {showsEarlier && (
        <EarlierImports
          around={unlistedDay}
          onClose={() => {
            setShowsEarlier(false);
            onRetry();
          }}
        />
      )}
    </Banner>
  );
}

export function Answers({ answers, onChange }: { answers: Answer[]; onChange: (answer: Answer) => void }): VNode[] {
  return answers.map(answer => (
    <div key={JSON.stringify(answer.parameters)} class="row">
      <span>{t('Your answer: {answer}', { answer: describeChoice(answer) })}</span>
      <button
        type="button"
        aria-label={t('Change the answer “{answer}”', { answer: describeChoice(answer) })}
        onClick={() => onChange(answer)}
      >
        {t('Change')}
      </button>
    </div>
  ));
}

function describeChoice({ label, parameters: { replace, keep_both, time_zone }, hours }: Choice): string {
  if (replace) return t('Replace the earlier import');
  if (keep_both) return t('Keep both');
  const name = time_zone && !label ? formatZone(time_zone) : apiText(label);
  return hours == null ? name : t('{answer} ({hours})', { answer: name, hours: formatHourCount(hours) });
}

interface EncodingProps {
  encoding?: string;
  /** Why the file can't be decoded. */
  error?: string;
  onChange: (encoding: string) => void;
}

/** It stays after a choice, because a wrong encoding often decodes without an error. */
export function EncodingQuestion({ encoding, error, onChange }: EncodingProps): VNode {
  const encodings = { ...(encoding && { [encoding]: encoding }), ...CHOICES.encoding };
  return (
    <Banner tone={error ? 'warn' : 'accent'} title={error && t('Which encoding does this file have?')}>
      <p>
        {error ? reword(error) : t('Check the names under “First rows”. If they look wrong, choose another encoding.')}
      </p>
      <div class="import-choices">
        <select aria-label={OPTIONS.encoding} value={encoding ?? ''} onChange={e => onChange(e.currentTarget.value)}>
          {!encoding && <option value="">{t('Choose an encoding')}</option>}
          {toOptions(Object.entries(encodings))}
        </select>
      </div>
    </Banner>
  );
}
